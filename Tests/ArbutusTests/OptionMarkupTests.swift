import TestSupport
import Testing

@testable import arbutus

/// Tests that request keys in messages are rewritten as command-line flags.
struct OptionMarkupTests {
    @Test(arguments: [
        ("check `clip`, or settle it with `offset=-1000`", "check --clip, or settle it with --offset -1000"),
        ("`mask_buffer` -1 is out of range", "--mask-buffer -1 is out of range"),
        ("name them: `bands=red=1,nir=2`", "name them: --bands red=1,nir=2"),
        ("give `scenes=PATH` or `expressions=NAME=EXPR`", "give --scene PATH or --expression NAME=EXPR"),
        ("a coarser `resolution` or `png=false`", "a coarser --resolution or --no-png"),
        ("choose another folder with `out`", "choose another folder with --out"),
        ("it leads through `..` or `other`", "it leads through `..` or `other`"),
    ])
    func keysBecomeFlags(_ sentence: String, _ shown: String) {
        expectEqual(OptionMarkup.withFlags(sentence), shown)
    }

    @Test func aValidationErrorNamesTheFlag() {
        let message = usageError("scene", "--mask-buffer", "-1")
        expectEqual(message, "arbutus: --mask-buffer -1 is out of range; use 0 to 10000 metres")
    }
}
