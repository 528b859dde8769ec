/// UTF-8 strings.
module std::string {
    use std::vector;

    /// The bytes are not UTF-8.
    const EINVALID_UTF8: u64 = 1;

    struct String has copy, drop, store {
        bytes: vector<u8>
    }

    public fun utf8(bytes: vector<u8>): String {
        assert!(internal_check_utf8(&bytes), EINVALID_UTF8);
        String { bytes }
    }

    public fun into_bytes(self: String): vector<u8> {
        let String { bytes } = self;
        bytes
    }

    public fun is_empty(self: &String): bool {
        vector::is_empty(&self.bytes)
    }

    /// In bytes, not characters.
    public fun length(self: &String): u64 {
        self.bytes.length()
    }

    public fun append(self: &mut String, r: String) {
        self.bytes.append(r.into_bytes())
    }

    /// Where `r` first occurs, or the length if it doesn't.
    public fun index_of(self: &String, r: &String): u64 {
        internal_index_of(&self.bytes, &r.bytes)
    }

    native public fun internal_check_utf8(v: &vector<u8>): bool;
    native fun internal_index_of(v: &vector<u8>, r: &vector<u8>): u64;

    #[test]
    fun strings_are_joined_and_searched() {
        let s = utf8(b"an ");
        s.append(utf8(b"escrow"));
        assert!(s == utf8(b"an escrow") && s.length() == 9, 0);
        assert!(s.index_of(&utf8(b"escrow")) == 3, 1);
    }

    #[test, expected_failure(abort_code = EINVALID_UTF8)]
    fun bytes_that_are_not_utf8_abort() {
        utf8(x"c328");
    }
}
