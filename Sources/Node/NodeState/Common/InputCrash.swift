/// An error which says that the inputs of a request have crashed the child process that tried them.
package struct InputCrash: Error, CustomStringConvertible {
    package let description: String

    package init(cause: String) {
        description =
            "a separate process tried the inputs first, and crashed (\(cause)); remove or replace the file"
    }
}
