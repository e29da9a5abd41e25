// This text is appended to the mutated library, which may be `no_std` and may forbid `unsafe`.
mod stormglass_mutants {
    extern crate std;

    use self::std::io::Write as _;
    use self::std::sync::atomic::{AtomicBool, Ordering::Relaxed};
    use self::std::{env, format, fs, sync};

    /// The mutants that were reached, and are off.
    static OFF: [AtomicBool; COUNT] = [const { AtomicBool::new(false) }; COUNT];

    #[inline]
    pub(crate) fn is_on(mutant: usize) -> bool {
        !OFF[mutant].load(Relaxed) && look_up(mutant)
    }

    #[cold]
    fn look_up(mutant: usize) -> bool {
        static ON: sync::OnceLock<Option<usize>> = sync::OnceLock::new();
        if *ON.get_or_init(|| env::var("STORMGLASS_MUTANT").ok()?.parse().ok()) == Some(mutant) {
            return true;
        }
        OFF[mutant].store(true, Relaxed);
        if let Some(path) = env::var_os("STORMGLASS_REACHED") {
            let file = fs::File::options().append(true).open(path);
            let written = file.and_then(|mut file| file.write_all(format!("{}\n", mutant).as_bytes()));
            written.expect("the list of reached mutants can be written");
        }
        false
    }
}
