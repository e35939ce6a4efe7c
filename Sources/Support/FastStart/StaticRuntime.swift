// Package.swift compiles this module for a static runtime, so this import names the archives of Foundation
// to the linker. The debug program, which the tests start thousands of times, then starts sooner.
import Foundation
