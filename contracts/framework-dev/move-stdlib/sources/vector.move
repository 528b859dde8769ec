/// Growable arrays. The first eight functions are bytecode instructions; the rest is Move over them.
module std::vector {
    /// The index or range lies outside the vector.
    const EINDEX_OUT_OF_BOUNDS: u64 = 0x20000;
    /// The range ends before it starts, or past the end.
    const EINVALID_SLICE_RANGE: u64 = 0x20004;

    #[bytecode_instruction]
    native public fun empty<Element>(): vector<Element>;
    #[bytecode_instruction]
    native public fun length<Element>(self: &vector<Element>): u64;
    #[bytecode_instruction]
    native public fun borrow<Element>(self: &vector<Element>, i: u64): &Element;
    #[bytecode_instruction]
    native public fun push_back<Element>(self: &mut vector<Element>, e: Element);
    #[bytecode_instruction]
    native public fun borrow_mut<Element>(self: &mut vector<Element>, i: u64): &mut Element;
    #[bytecode_instruction]
    native public fun pop_back<Element>(self: &mut vector<Element>): Element;
    #[bytecode_instruction]
    native public fun destroy_empty<Element>(self: vector<Element>);
    #[bytecode_instruction]
    native public fun swap<Element>(self: &mut vector<Element>, i: u64, j: u64);

    public fun is_empty<Element>(self: &vector<Element>): bool {
        self.length() == 0
    }

    public fun reverse<Element>(self: &mut vector<Element>) {
        let len = self.length();
        self.reverse_slice(0, len)
    }

    /// Reverses `[left, right)` in place.
    public fun reverse_slice<Element>(self: &mut vector<Element>, left: u64, right: u64) {
        assert!(left <= right && right <= self.length(), EINVALID_SLICE_RANGE);
        while (left + 1 < right) {
            right -= 1;
            self.swap(left, right);
            left += 1;
        }
    }

    public fun append<Element>(self: &mut vector<Element>, other: vector<Element>) {
        other.reverse();
        self.reverse_append(other)
    }

    /// Appends the elements of `other`, last first.
    public fun reverse_append<Element>(self: &mut vector<Element>, other: vector<Element>) {
        let left = other.length();
        while (left > 0) {
            self.push_back(other.pop_back());
            left -= 1;
        };
        other.destroy_empty()
    }

    public fun contains<Element>(self: &vector<Element>, e: &Element): bool {
        let (found, _) = self.index_of(e);
        found
    }

    /// `(true, i)` for the first element equal to `e`, else `(false, 0)`.
    public fun index_of<Element>(self: &vector<Element>, e: &Element): (bool, u64) {
        let i = 0;
        let len = self.length();
        while (i < len) {
            if (self.borrow(i) == e) return (true, i);
            i += 1;
        };
        (false, 0)
    }

    /// Takes element `i` out and keeps the order of the others.
    public fun remove<Element>(self: &mut vector<Element>, i: u64): Element {
        let len = self.length();
        assert!(i < len, EINDEX_OUT_OF_BOUNDS);
        while (i + 1 < len) {
            self.swap(i, i + 1);
            i += 1;
        };
        self.pop_back()
    }

    public fun replace<Element>(self: &mut vector<Element>, i: u64, val: Element): Element {
        let len = self.length();
        assert!(i < len, EINDEX_OUT_OF_BOUNDS);
        self.push_back(val);
        self.swap(i, len);
        self.pop_back()
    }

    /// A copy of `[start, end)`.
    public fun slice<Element: copy>(self: &vector<Element>, start: u64, end: u64): vector<Element> {
        assert!(start <= end && end <= self.length(), EINVALID_SLICE_RANGE);
        let part = vector[];
        while (start < end) {
            part.push_back(*self.borrow(start));
            start += 1;
        };
        part
    }

    public inline fun find<Element>(self: &vector<Element>, f: |&Element| bool): (bool, u64) {
        let found = false;
        let at = 0;
        let i = 0;
        let len = self.length();
        while (i < len) {
            if (f(self.borrow(i))) {
                found = true;
                at = i;
                break
            };
            i += 1;
        };
        (found, at)
    }

    public inline fun for_each<Element>(self: vector<Element>, f: |Element|) {
        let v = self;
        v.reverse();
        v.for_each_reverse(|e| f(e))
    }

    public inline fun for_each_reverse<Element>(self: vector<Element>, f: |Element|) {
        let v = self;
        let left = v.length();
        while (left > 0) {
            f(v.pop_back());
            left -= 1;
        };
        v.destroy_empty()
    }

    public inline fun for_each_ref<Element>(self: &vector<Element>, f: |&Element|) {
        let i = 0;
        let len = self.length();
        while (i < len) {
            f(self.borrow(i));
            i += 1;
        }
    }

    public inline fun map<Element, NewElement>(self: vector<Element>, f: |Element| NewElement): vector<NewElement> {
        let result = vector<NewElement>[];
        self.for_each(|e| result.push_back(f(e)));
        result
    }

    public inline fun filter<Element: drop>(self: vector<Element>, p: |&Element| bool): vector<Element> {
        let result = vector<Element>[];
        self.for_each(|e| { if (p(&e)) result.push_back(e); });
        result
    }

    public inline fun any<Element>(self: &vector<Element>, p: |&Element| bool): bool {
        let (found, _) = self.find(|e| p(e));
        found
    }

    #[test]
    fun order_is_kept_where_it_is_promised() {
        let v = vector[0u64, 9, 1, 2];
        assert!(v.remove(1) == 9 && v == vector[0, 1, 2], 0);
        v.append(vector[7, 8]);
        assert!(v == vector[0, 1, 2, 7, 8], 1);
        assert!(v.replace(0, 5) == 0 && v.slice(0, 2) == vector[5, 1], 2);
        v.reverse();
        assert!(v == vector[8, 7, 2, 1, 5], 3);
    }

    #[test]
    fun the_inline_functions_see_each_element_once_in_order() {
        let v = vector[1u64, 2, 3];
        assert!(v.map(|x| x * 2) == vector[2, 4, 6], 0);
        assert!(v.filter(|x| *x != 2) == vector[1, 3], 1);
        assert!(v.any(|x| *x == 3), 2);
        let (found, at) = v.find(|x| *x == 2);
        assert!(found && at == 1, 3);
    }

    #[test, expected_failure(abort_code = EINDEX_OUT_OF_BOUNDS)]
    fun removing_past_the_end_aborts() {
        vector[1u8].remove(1);
    }
}
