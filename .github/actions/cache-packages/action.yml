name: Cache the built packages
description: >
  Restores a build folder, so that SwiftPM does not fetch and compile the dependencies again, and saves it after a
  successful job. A checkout gives the project's own sources new modification times, so they are always compiled.
inputs:
  name:
    description: Tells apart the jobs that build with different flags.
    required: true
  folder:
    description: The build folder.
    default: .build
runs:
  using: composite
  steps:
    - id: compiler
      shell: bash
      run: echo "hash=$(swift --version 2>&1 | sha256sum | cut -c 1-16)" >>"$GITHUB_OUTPUT"
    - uses: actions/cache@v6
      with:
        path: |
          ${{ inputs.folder }}
          Package.resolved
        key: >-
          packages-${{ inputs.name }}-${{ steps.compiler.outputs.hash }}-${{
          hashFiles('Package.swift', 'scripts/build', 'scripts/package', 'scripts/lib/package-files/*.sh') }}
        # SwiftPM compiles again whatever a changed manifest or flag affects.
        restore-keys: packages-${{ inputs.name }}-${{ steps.compiler.outputs.hash }}-
