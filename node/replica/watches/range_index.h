// Which of many ranges hold a key: a balanced tree (a treap) over the ranges by their beginning,
// each node with the furthest end below it. A search costs O(log n) and what it finds.
//
// A range is [begin, end); an absent end means no bound. Not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "node/base/assert.h"
#include "node/base/prng.h"

namespace aspen::replica {

struct KeyRange {
  std::string begin;
  std::optional<std::string> end;
  friend bool operator==(const KeyRange&, const KeyRange&) = default;
};

template <class T>
class RangeIndex {
 public:
  using Range = KeyRange;

  // `value` is not under this range yet.
  void insert(Range range, T value) {
    ASPEN_ASSERT(!range.end || range.begin < *range.end);
    if (Node* same = find(range)) return same->values.push_back(std::move(value));
    auto node = std::make_unique<Node>(Node{std::move(range), {}, priorities_.next()});
    node->values.push_back(std::move(value));
    auto [lower, upper] = split(std::move(root_), node->range);
    root_ = join(join(std::move(lower), update(std::move(node))), std::move(upper));
  }

  // Precondition: `value` is there.
  void erase(const Range& range, const T& value) {
    Node* node = find(range);
    ASPEN_ASSERT(node != nullptr);
    const std::size_t erased = std::erase(node->values, value);
    ASPEN_ASSERT(erased == 1);
    if (node->values.empty()) root_ = without(std::move(root_), range);
  }

  [[nodiscard]] bool empty() const noexcept { return root_ == nullptr; }

  // visit(value) for every range that holds the key.
  template <class Visit>
  void for_each(std::string_view key, Visit&& visit) const {
    search(root_.get(), key, key, visit);
  }
  // visit(value) for every range that may hold a key between these two, which count as well.
  template <class Visit>
  void for_each(std::string_view first, std::string_view last, Visit&& visit) const {
    ASPEN_ASSERT(first <= last);
    search(root_.get(), first, last, visit);
  }

 private:
  struct Node;
  using Tree = std::unique_ptr<Node>;
  struct Node {
    Range range;
    std::vector<T> values;
    std::uint64_t priority = 0;
    Tree left{};
    Tree right{};
    const Range* furthest = nullptr;  // of this subtree, the range with the greatest end
  };

  [[nodiscard]] static bool ends_before(const Range& a, const Range& b) noexcept {
    return a.end && (!b.end || *a.end < *b.end);
  }
  [[nodiscard]] static bool less(const Range& a, const Range& b) noexcept {
    return a.begin != b.begin ? a.begin < b.begin : ends_before(a, b);
  }
  [[nodiscard]] static bool ends_behind(const Range& range, std::string_view key) noexcept {
    return !range.end || key < *range.end;
  }

  [[nodiscard]] static Tree update(Tree tree) noexcept {
    tree->furthest = &tree->range;
    for (const Tree* child : {&tree->left, &tree->right}) {
      if (*child && ends_before(*tree->furthest, *(*child)->furthest)) {
        tree->furthest = (*child)->furthest;
      }
    }
    return tree;
  }

  // Those below `range`, and the others. Recursion here and below: as deep as the tree, whose depth
  // is a few times the logarithm of its size.
  [[nodiscard]] static std::pair<Tree, Tree> split(Tree tree, const Range& range) noexcept {
    if (!tree) return {};
    if (less(tree->range, range)) {
      auto [lower, upper] = split(std::move(tree->right), range);
      tree->right = std::move(lower);
      return {update(std::move(tree)), std::move(upper)};
    }
    auto [lower, upper] = split(std::move(tree->left), range);
    tree->left = std::move(upper);
    return {std::move(lower), update(std::move(tree))};
  }

  // Precondition: all of `a` are below all of `b`.
  [[nodiscard]] static Tree join(Tree a, Tree b) noexcept {
    if (!a || !b) return a ? std::move(a) : std::move(b);
    if (a->priority > b->priority) {
      a->right = join(std::move(a->right), std::move(b));
      return update(std::move(a));
    }
    b->left = join(std::move(a), std::move(b->left));
    return update(std::move(b));
  }

  [[nodiscard]] static Tree without(Tree tree, const Range& range) noexcept {
    ASPEN_ASSERT(tree != nullptr);
    if (tree->range == range) return join(std::move(tree->left), std::move(tree->right));
    Tree& child = less(range, tree->range) ? tree->left : tree->right;
    child = without(std::move(child), range);
    return update(std::move(tree));
  }

  [[nodiscard]] Node* find(const Range& range) noexcept {
    Node* node = root_.get();
    while (node != nullptr && node->range != range) {
      node = less(range, node->range) ? node->left.get() : node->right.get();
    }
    return node;
  }

  template <class Visit>
  static void search(const Node* node, std::string_view first, std::string_view last,
                     Visit& visit) {
    if (node == nullptr || !ends_behind(*node->furthest, first)) return;
    search(node->left.get(), first, last, visit);
    if (last < node->range.begin) return;
    if (ends_behind(node->range, first)) {
      for (const T& value : node->values) visit(value);
    }
    search(node->right.get(), first, last, visit);
  }

  Tree root_;
  Prng priorities_{0x5eed};
};

}  // namespace aspen::replica
