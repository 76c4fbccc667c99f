#include "tools/skein/flags/labels.h"

#include <algorithm>
#include <map>
#include <utility>

namespace skein::cli {
namespace {

std::pair<std::string, std::string> split_label(const std::string& typed) {
  const std::size_t equals = typed.find('=');
  return {typed.substr(0, equals), equals == std::string::npos ? "" : typed.substr(equals + 1)};
}

}  // namespace

void put_labels(const std::vector<std::string>& typed, LabelList& into) { change_labels(typed, {}, into); }

void change_labels(const std::vector<std::string>& add, const std::vector<std::string>& remove, LabelList& labels) {
  std::map<std::string, std::string> all;
  for (const Label& label : labels) all[label.key()] = label.value();
  for (const std::string& key : remove) all.erase(key);
  for (const std::string& text : add) {
    auto [key, value] = split_label(text);
    all[key] = std::move(value);
  }
  labels.Clear();
  for (const auto& [key, value] : all) {
    Label& label = *labels.Add();
    label.set_key(key);
    label.set_value(value);
  }
}

void add_label(const std::string& typed, LabelList& labels) {
  const auto label = split_label(typed);
  const std::string& key = label.first;
  auto place = std::ranges::find(labels, key, &Label::key);  // a program may have given an unsorted list
  if (place == labels.end()) {
    const auto at = std::ranges::find_if(labels, [&](const Label& each) { return each.key() > key; }) - labels.begin();
    labels.Add()->set_key(key);
    std::rotate(labels.pointer_begin() + at, labels.pointer_end() - 1, labels.pointer_end());
    place = labels.begin() + at;
  }
  place->set_value(label.second);
}

void remove_label(const std::string& key, LabelList& labels) {
  if (const auto place = std::ranges::find(labels, key, &Label::key); place != labels.end()) labels.erase(place);
}

}  // namespace skein::cli
