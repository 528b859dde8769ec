/// The name of a type at run time.
module aptos_std::type_info {
    struct TypeInfo has copy, drop, store {
        account_address: address,
        module_name: vector<u8>,
        struct_name: vector<u8>
    }

    native public fun type_of<T>(): TypeInfo;

    #[test]
    fun a_struct_knows_its_name() {
        let t = type_of<TypeInfo>();
        assert!(t.account_address == @aptos_std && t.module_name == b"type_info" && t.struct_name == b"TypeInfo", 0);
    }
}
