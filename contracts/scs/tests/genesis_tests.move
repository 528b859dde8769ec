#[test_only]
/// The bounds of a group's allocations and withdrawal times (K2, K7).
module scs::genesis_tests {
    use std::vector;
    use aptos_framework::account;
    use aptos_framework::timestamp;
    use scs::escrow;
    use scs::genesis;
    use scs::vectors;

    const YEAR: u64 = 31_536_000;

    fun start(amounts: vector<u64>, delay: u64, window: u64) {
        timestamp::set_time_has_started_for_testing(&account::create_signer_for_test(@aptos_framework));
        genesis::initialize(
            &account::create_signer_for_test(@scs),
            vectors::genesis(),
            vectors::keys(0),
            vectors::recovery_keys(),
            true,
            vector::map(amounts, |_amount| @0x1234),
            amounts,
            1,
            delay,
            window
        );
        let (stored_delay, stored_window) = escrow::terms();
        assert!(stored_delay == delay && stored_window == window, 0);
    }

    fun zeros(count: u64): vector<u64> {
        let amounts = vector[];
        while (vector::length(&amounts) < count) vector::push_back(&mut amounts, 0);
        amounts
    }

    #[test]
    fun the_shortest_delay_and_the_longest_window() { start(vector[1], 1, YEAR); }

    #[test]
    fun the_longest_delay_and_the_shortest_window() { start(vector[1], YEAR, 1); }

    #[test, expected_failure(abort_code = 6, location = scs::escrow)] // E_BAD_DELAY
    fun a_delay_above_a_year() { start(vector[], YEAR + 1, 1); }

    #[test, expected_failure(abort_code = 6, location = scs::escrow)] // E_BAD_DELAY
    fun a_window_above_a_year() { start(vector[], 1, YEAR + 1); }

    #[test, expected_failure(abort_code = 6, location = scs::escrow)] // E_BAD_DELAY
    fun no_window() { start(vector[], 1, 0); }

    #[test, expected_failure(abort_code = 2, location = scs::genesis)] // E_ZERO_AMOUNT
    fun a_thousand_allocations_of_nothing() { start(zeros(1_000), 1, 1); }

    #[test, expected_failure(abort_code = 1, location = scs::genesis)] // E_BAD_ALLOCATIONS
    fun an_allocation_too_many() { start(zeros(1_001), 1, 1); }
}
