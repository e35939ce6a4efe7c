class ArbutusError(Exception):
    """The exception that this module raises. Its message says what failed and how to fix it."""


def missing_package(error: ImportError) -> ImportError:
    """Returns an error that says how to install an optional dependency."""
    return ImportError(f"the package {error.name} is missing; run pip install 'arbutus_eo[xarray]'")
