/// A value of any type as its name and bytes.
module aptos_std::copyable_any {
    use std::string::String;

    struct Any has copy, drop, store {
        type_name: String,
        data: vector<u8>
    }
}
