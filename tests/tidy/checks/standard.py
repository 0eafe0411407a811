"""A header includes, itself or through own headers, the standard header of each std:: name that it
uses. A compiler cannot tell: one standard header brings others along, and the build precompiles
most of them."""
import re

USED = re.compile(r"\bstd::(\w+)")
# A name may stand in several lines: then any of their headers will do.
DECLARES = {
    "algorithm": "all_of any_of clamp copy copy_n count_if equal find find_if lower_bound max min "
                 "none_of ranges replace_if sort stable_sort upper_bound",
    "array": "array get",
    "atomic": "atomic memory_order_acq_rel memory_order_acquire memory_order_relaxed "
              "memory_order_release memory_order_seq_cst",
    "bit": "bit_cast bit_width countl_zero endian popcount",
    "bitset": "bitset",
    "charconv": "errc from_chars",
    "chrono": "chrono chrono_literals milli nano",
    "compare": "strong_ordering",
    "concepts": "convertible_to floating_point integral invocable same_as signed_integral "
                "unsigned_integral",
    "condition_variable": "condition_variable condition_variable_any",
    "cstddef": "byte max_align_t nullptr_t ptrdiff_t size_t",
    "cstdint": "int16_t int32_t int64_t int8_t uint16_t uint32_t uint64_t uint8_t uintptr_t",
    "cstdio": "fprintf fputs printf puts",
    "cstdlib": "abort getenv strtoull",
    "cstring": "memcmp memcpy memset",
    "deque": "deque erase erase_if",
    "exception": "exception",
    "filesystem": "filesystem",
    "fstream": "fstream getline ifstream ios ofstream streamoff",
    "functional": "equal_to function hash less move_only_function ref",
    "future": "future promise",
    "initializer_list": "initializer_list",
    "iosfwd": "istream ostream",
    "iterator": "next prev size",
    "iostream": "cout",
    "limits": "numeric_limits",
    "list": "list",
    "map": "erase_if less map multimap",
    "memory": "addressof construct_at destroy_at enable_shared_from_this make_shared make_unique "
              "make_unique_for_overwrite shared_ptr unique_ptr weak_ptr",
    "mutex": "call_once lock_guard mutex once_flag recursive_mutex scoped_lock unique_lock",
    "new": "launder",
    "numeric": "iota",
    "optional": "nullopt optional",
    "ostream": "ostream",
    "set": "erase_if less multiset set",
    "span": "as_bytes as_writable_bytes span",
    "stdexcept": "runtime_error",
    "stop_token": "stop_callback stop_source stop_token",
    "streambuf": "streambuf streamsize",
    "string": "getline stoi string to_string",
    "string_view": "string_view",
    "system_error": "errc error_code generic_category",
    "thread": "jthread this_thread thread",
    "tuple": "apply get make_tuple tie tuple tuple_element tuple_size tuple_size_v",
    "type_traits": "bool_constant conditional_t decay_t enable_if_t invoke_result_t "
                   "integral_constant is_class_v is_constant_evaluated is_convertible_v "
                   "is_aggregate_v is_base_of_v is_constructible_v is_pointer_v is_union_v "
                   "is_default_constructible_v is_empty_v is_enum_v is_lvalue_reference_v "
                   "is_nothrow_move_constructible_v is_same_v is_trivially_copyable_v is_void_v "
                   "is_scalar_v remove_const_t remove_cvref_t remove_pointer_t underlying_type_t",
    "unordered_map": "erase_if unordered_map",
    "unordered_set": "erase_if unordered_set",
    "utility": "as_const cmp_greater declval exchange forward index_sequence index_sequence_for "
               "make_index_sequence move pair swap",
    "variant": "get get_if holds_alternative monostate variant variant_alternative "
               "variant_size variant_size_v visit",
    "vector": "erase erase_if vector",
}


def homes(name):
    return [f"<{header}>" for header, names in DECLARES.items() if name in names.split()]


def is_standard(include):
    """Those of C++, which alone have no ending."""
    return include[0] == "<" and "." not in include


def check(file, included):
    """Line and words, once for each name."""
    seen = set()
    for match in USED.finditer(file.code):
        name = match.group(1)
        if name in seen:
            continue
        seen.add(name)
        wanted = homes(name)
        if not wanted:
            yield file.line_of(match.start()), (
                f"name the header of std::{name} in tests/tidy/checks/standard.py")
        elif included.isdisjoint(wanted):
            yield file.line_of(match.start()), f"std::{name} needs {' or '.join(wanted)}"
