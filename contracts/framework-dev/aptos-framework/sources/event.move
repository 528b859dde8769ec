/// Module events. The VM checks that only the module which declares an event type emits it.
module aptos_framework::event {
    public fun emit<T: store + drop>(msg: T) {
        emit_event<T>(&msg)
    }

    native fun emit_event<T: drop>(msg: &T);
}
