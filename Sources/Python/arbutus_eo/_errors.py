class ArbutusError(Exception):
    """The exception that this module raises. Its message says what failed and how to fix it."""
