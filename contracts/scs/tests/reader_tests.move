#[test_only]
/// Each value has one encoding, and nothing is read beyond the end (E3).
module scs::reader_tests {
    use scs::reader;

    fun length_of(bytes: vector<u8>): u64 { reader::read_length(&mut reader::of(bytes), 256) }

    #[test]
    fun lengths_are_uleb128() {
        assert!(length_of(x"00") == 0 && length_of(x"7f") == 127, 0);
        assert!(length_of(x"8001") == 128 && length_of(x"8002") == 256, 1);
    }

    #[test, expected_failure(abort_code = 2, location = scs::reader)] // E_TOO_MANY
    fun a_length_above_the_limit() { length_of(x"8102"); }

    #[test, expected_failure(abort_code = 1, location = scs::reader)] // E_MALFORMED
    fun a_length_cut_short() { length_of(x"80"); }

    #[test, expected_failure(abort_code = 1, location = scs::reader)] // E_MALFORMED
    fun a_padded_length() { length_of(x"8100"); }

    #[test, expected_failure(abort_code = 1, location = scs::reader)] // E_MALFORMED
    fun a_length_of_six_bytes() { length_of(x"808080808001"); }

    #[test, expected_failure(abort_code = 1, location = scs::reader)] // E_MALFORMED
    fun bytes_cut_short() { reader::read_bytes(&mut reader::of(x"01"), 2); }
}
