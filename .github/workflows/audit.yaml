name: Audit

# An advisory can appear on any day, so it fails this workflow and not the build of an unrelated change.
on:
  schedule:
    - cron: "17 5 * * *"
  push:
    paths: [Directory.Packages.props]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  audit:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@a98b56852c35b8e3190ac28c8c2271da59106c68 # v6.0.0
        with:
          global-json-file: global.json
      - run: .ci/audit
