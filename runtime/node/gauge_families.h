// Gauges with labels, in the text format of Prometheus. Pure.
#pragma once
#include <fmt/format.h>

#include <map>
#include <string>
#include <string_view>

namespace skein {

// Prometheus wants all lines of one metric together.
class GaugeFamilies {
 public:
  template <class Number>
  void add(std::string_view name, std::string_view help, const std::string& labels, Number value) {
    std::string& lines = lines_[name];
    if (lines.empty()) lines = fmt::format("# HELP {0} {1}\n# TYPE {0} gauge\n", name, help);
    lines += fmt::format("{}{} {}\n", name, labels.empty() ? labels : "{" + labels + "}", value);
  }
  std::string text() const {
    std::string all;
    for (const auto& family : lines_) all += family.second;
    return all;
  }

 private:
  std::map<std::string_view, std::string> lines_;
};

inline std::string metric_label(std::string_view key, std::string_view value) {
  std::string text = std::string{key} + "=\"";
  for (const char c : value) {
    if (c == '\\' || c == '"' || c == '\n') text += '\\';
    text += c == '\n' ? 'n' : c;
  }
  return text + '"';
}

}  // namespace skein
