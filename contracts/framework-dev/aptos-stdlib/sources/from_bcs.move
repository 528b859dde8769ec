/// Values from their BCS bytes. Public only for types that grant nothing by existing.
module aptos_std::from_bcs {
    friend aptos_framework::code;

    public fun to_address(v: vector<u8>): address { from_bytes<address>(v) }

    /// Aborts if the bytes are not one value of the type, whole.
    native public(friend) fun from_bytes<T>(bytes: vector<u8>): T;

    #[test]
    fun integers_are_little_endian() {
        assert!(from_bytes<u64>(x"0102000000000000") == 513, 0);
        assert!(to_address(x"0000000000000000000000000000000000000000000000000000000000000001") == @0x1, 1);
        assert!(from_bytes<vector<u8>>(x"02aabb") == x"aabb", 2);
    }

    #[test, expected_failure]
    fun trailing_bytes_abort() {
        from_bytes<u8>(x"0102");
    }
}
