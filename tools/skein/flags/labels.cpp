#include "tools/skein/flags/labels.h"

#include <algorithm>
#include <map>

namespace skein::cli {

void put_labels(const std::vector<std::string>& typed, LabelList& into) { change_labels(typed, {}, into); }

void change_labels(const std::vector<std::string>& add, const std::vector<std::string>& remove, LabelList& labels) {
  std::map<std::string, std::string> all;
  for (const Label& label : labels) all[label.key()] = label.value();
  for (const std::string& key : remove) all.erase(key);
  for (const std::string& text : add) {
    const std::size_t equals = text.find('=');
    all[text.substr(0, equals)] = equals == std::string::npos ? "" : text.substr(equals + 1);
  }
  labels.Clear();
  for (const auto& [key, value] : all) {
    Label& label = *labels.Add();
    label.set_key(key);
    label.set_value(value);
  }
}

void add_label(const std::string& typed, LabelList& labels) {
  const std::size_t equals = typed.find('=');
  const std::string key = typed.substr(0, equals);
  auto place = std::ranges::find(labels, key, &Label::key);  // a program may have given an unsorted list
  if (place == labels.end()) {
    const auto at = std::ranges::find_if(labels, [&](const Label& each) { return each.key() > key; }) - labels.begin();
    labels.Add()->set_key(key);
    std::rotate(labels.pointer_begin() + at, labels.pointer_end() - 1, labels.pointer_end());
    place = labels.begin() + at;
  }
  place->set_value(equals == std::string::npos ? "" : typed.substr(equals + 1));
}

void remove_label(const std::string& key, LabelList& labels) {
  if (const auto place = std::ranges::find(labels, key, &Label::key); place != labels.end()) labels.erase(place);
}

}  // namespace skein::cli
