//! Executables on Linux and as nodes.
