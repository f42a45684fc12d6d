# shellcheck shell=bash
# is_build_setting PATH: whether a change of the file changes the build of every project.
is_build_setting() {
  case $1 in
    *.props | *.targets | *.sln | global.json | .editorconfig | agent/BannedSymbols.txt) return 0 ;;
    *) return 1 ;;
  esac
}
