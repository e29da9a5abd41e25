//! The columns of the table of faults.
#![doc(hidden)]

use stormglass_machine::FaultSwitch;
use stormglass_machine::internal::Point;

use crate::Errno;

/// A switch of the simulator's `Faults` on which families depend.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Setting {
    Sites,
    Delay,
    Pause,
    Crash,
    FullDisk,
    FailingFlush,
}

/// The first word of a row. It tells the plan of faults how to use the family.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Class {
    /// The program must handle it. It occurs a few times in a run.
    Error,
    /// It only changes the timing, the order of threads or the portions of data. It occurs often.
    Timing,
    /// It takes effect at a crash, and comes with one.
    AtCrash,
}

/// A kind of fault from which the labels of a container can exclude it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Label {
    Network,
    Stops,
    Pauses,
}

/// The condition under which a node asks the simulation for a family. Replays and scripts depend on it, too.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Asked {
    /// Only searches obey its switch.
    Always,
    /// If its switch is on. Without a switch, this setting and [`Setting::Sites`] must be on.
    ByDefaultWith(Setting),
    /// If its switch is on.
    WithSwitch,
    /// If its switch or this setting is on.
    WithSwitchOr(Setting),
}

/// The effect of a fault on the call that has asked for it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Effect {
    /// The call returns this error, and changes nothing.
    Fails(Errno),
    /// The call takes as many milliseconds as the parameter says.
    Delays,
    /// A write leaves out as many percent of its bytes as the parameter says.
    Shortens,
    /// The call gets the parameter, for example as its random number, and carries out the fault itself.
    Chooses,
    /// The sync in the call fails, and loses its data.
    FailsSync,
}

/// All that is known of a family.
#[derive(Clone, Copy, Debug)]
pub struct Row {
    /// The name of its constant.
    pub constant: &'static str,
    /// The documentation of that constant, which is also its line in the manual.
    pub manual: &'static str,
    pub class: Class,
    pub asked: Asked,
    /// The clients and checks of a manifest belong to the test, and do not meet it.
    pub spares_clients: bool,
    /// Its subject in logs can be the port of a connection.
    pub has_port: bool,
    pub label: Option<Label>,
    pub point: &'static Point,
    /// `None` unless a call asks for it.
    pub(crate) effect: Option<Effect>,
    /// The switches that turn it off and on.
    switches: [FaultSwitch; 2],
}

impl Row {
    pub(super) const fn new(
        class: Class,
        constant: &'static str,
        manual: &'static str,
        point: &'static Point,
        switches: [FaultSwitch; 2],
    ) -> Row {
        let asked = if point.is_on_by_default { Asked::Always } else { Asked::WithSwitch };
        Row {
            constant,
            manual,
            class,
            asked,
            spares_clients: false,
            has_port: false,
            label: None,
            point,
            effect: None,
            switches,
        }
    }

    pub(super) const fn by_default_with(self, setting: Setting) -> Row {
        Row { asked: Asked::ByDefaultWith(setting), ..self }
    }

    pub(super) const fn with_switch_or(self, setting: Setting) -> Row {
        Row { asked: Asked::WithSwitchOr(setting), ..self }
    }

    pub(super) const fn spares_clients(self) -> Row {
        Row { spares_clients: true, ..self }
    }

    pub(super) const fn port(self) -> Row {
        Row { has_port: true, ..self }
    }

    pub(super) const fn label(self, label: Label) -> Row {
        Row { label: Some(label), ..self }
    }

    pub(super) const fn effect(self, effect: Effect) -> Row {
        Row { effect: Some(effect), ..self }
    }

    /// Its name in manifests, such as `short write`.
    pub fn name(&self) -> String {
        self.constant.to_lowercase().replace('_', " ")
    }

    pub fn switch(&self, is_on: bool) -> FaultSwitch {
        self.switches[usize::from(is_on)]
    }

    /// The position of its last switch in a list.
    pub fn switched_by(&self, switches: &[FaultSwitch]) -> Option<bool> {
        self.point.switched_by(switches)
    }

    pub(super) fn is_asked(
        &self,
        switches: &[FaultSwitch],
        is_on: impl Fn(Setting) -> bool,
    ) -> bool {
        let switch = self.point.switched_by(switches);
        match self.asked {
            Asked::Always => true,
            Asked::ByDefaultWith(setting) => {
                switch.unwrap_or(is_on(setting) && is_on(Setting::Sites))
            }
            Asked::WithSwitch => switch == Some(true),
            Asked::WithSwitchOr(setting) => switch == Some(true) || is_on(setting),
        }
    }
}

/// Declares a constant for each family, and the module `table`. The entries after a comma are methods of [`Row`].
macro_rules! families {
    ($($(#[doc = $manual:literal])+ $class:ident $name:ident: $type:ty = $family:expr $(, $column:ident($($value:expr)?))*;)*) => {
        $($(#[doc = $manual])+ pub const $name: $type = $family;)*

        #[doc(hidden)]
        pub(crate) mod table {
            use super::*;

            /// A fault family of programs. It has the name of its constant.
            #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
            #[expect(non_camel_case_types)]
            pub enum Family {
                $($name,)*
            }

            static ROWS: &[row::Row] = &[$(
                row::Row::new(
                    row::Class::$class,
                    stringify!($name),
                    concat!($($manual),+),
                    $name.point(),
                    [$name.off(), $name.on()],
                )
                $(.$column($($value)?))*,
            )*];

            impl Family {
                pub const ALL: &[Family] = &[$(Family::$name),*];

                #[inline]
                pub fn row(self) -> &'static row::Row {
                    &ROWS[self as usize]
                }
            }
        }
    };
}

pub(super) use families;
