//! Statistics over rounds. All rows are timed once per round, so that other load of the computer
//! affects all of them alike.

/// Median; the lower one of an even number.
///
/// # Panics
///
/// If there are no figures.
pub fn median(figures: &[f64]) -> f64 {
    let mut figures = figures.to_vec();
    figures.sort_by(f64::total_cmp);
    figures[(figures.len() - 1) / 2]
}

/// Median of the ratios in the same round.
pub fn ratio(ones: &[f64], others: &[f64]) -> f64 {
    assert_eq!(ones.len(), others.len(), "both were measured in every round");
    let ratios: Vec<_> = ones.iter().zip(others).map(|(one, other)| one / other).collect();
    median(&ratios)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_median_is_the_middle_figure() {
        assert_eq!(median(&[3.0]), 3.0);
        assert_eq!(median(&[9.0, 1.0]), 1.0);
        assert_eq!(median(&[9.0, 1.0, 5.0]), 5.0);
    }

    #[test]
    fn a_busy_round_does_not_change_the_ratio() {
        assert_eq!(ratio(&[20.0, 60.0, 20.0], &[10.0, 30.0, 10.0]), 2.0);
    }
}
