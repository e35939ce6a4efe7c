/// Replaces ArgumentParser's validation of our options in the debug program, by a flag of the linker.
///
/// The validation would take about 7 % of the CPU time of a small job, and release builds lack it too. The
/// Swift tests do not link this module, so they still validate each command.
@_silgen_name("__wrap_$s14ArgumentParser17ParsableArgumentsPAAE9_validate6parentyAA8InputKeyVSg_tKFZ")
public func skipValidationOfOptions() {}
