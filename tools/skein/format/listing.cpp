#include "tools/skein/format/listing.h"

#include <algorithm>
#include <cctype>
#include <nlohmann/json.hpp>
#include <ostream>

#include "events/base/text.h"

namespace skein::cli {
namespace {

constexpr std::size_t kPadding = 3;
constexpr std::size_t kWidthMin = 10;

// Rows of cells as columns; the last cell of a row is not padded.
void print_columns(Terminal& console, const std::vector<std::vector<Cell>>& rows) {
  std::vector<std::size_t> widths;
  const auto width = [](const Cell& cell) { return width_of(Printable{cell.text}.text()); };
  for (const auto& row : rows) {
    widths.resize(std::max(widths.size(), row.size()), kWidthMin);
    for (std::size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], width(row[i]) + kPadding);
  }
  for (const auto& row : rows) {
    for (std::size_t i = 0; i < row.size(); ++i) {
      console.out << dressed(console, row[i].style, row[i].text);
      if (i + 1 < row.size()) console.out << std::string(widths[i] - width(row[i]), ' ');
    }
    console.out << '\n';
  }
}

std::vector<std::string> parts_of(const std::string& text, char between) {
  std::vector<std::string> out;
  for (std::size_t at = 0; at <= text.size();) {
    const auto end = std::min(text.find(between, at), text.size());
    out.push_back(text.substr(at, end - at));
    at = end + 1;
  }
  return out;
}

// What a template made of a row: its own line breaks and tabs are those of the table.
void add_cells(std::vector<std::vector<Cell>>& lines, const std::string& text, Style style) {
  for (const std::string& line : parts_of(text, '\n')) {
    lines.emplace_back();
    for (const std::string& cell : parts_of(line, '\t')) lines.back().emplace_back(cell, style);
  }
}

const std::string& plain_of(const Cell& cell) { return cell.json ? *cell.json : cell.text; }

}  // namespace

Result<Format> parse_format(const std::string& text) {
  if (text.empty() || text == "table") return Format::table;
  if (text == "json") return Format::json;
  return Refusal{Errc::invalid, "unknown format \"" + text + "\": use table or json"};
}

std::string go_escaped(std::string json) {
  std::string out;
  out.reserve(json.size());
  for (const char c : json) {
    if (c == '<')
      out += "\\u003c";
    else if (c == '>')
      out += "\\u003e";
    else if (c == '&')
      out += "\\u0026";
    else
      out += c;
  }
  return out;
}

void Listing::add(std::vector<Cell> row) {
  CHECK(row.size() == columns_.size(), "a row has a cell for every column");
  rows_.push_back(std::move(row));
}

Result<ListingOptions> parse_listing(const std::string& text, bool quiet) {
  if (text.empty() || text == "table" || text == "json") return ListingOptions{*parse_format(text), quiet, {}};
  constexpr std::string_view kTable = "table ";
  const bool headings = text.starts_with(kTable);
  std::string form = text.substr(headings ? kTable.size() : 0);
  replace_text(form, "\\t", "\t");  // as a shell passes them on
  replace_text(form, "\\n", "\n");
  auto parsed = Template::parse(form);
  if (!parsed) return parsed.refusal();
  return ListingOptions{Format::table, false, std::move(*parsed), headings};
}

Result<void> Listing::print(Terminal& console, const ListingOptions& options) const {
  if (options.form) return print_form(console, options);
  if (options.quiet)
    for (const auto& row : rows_) console.out << plain_of(row.front()) << '\n';
  else
    options.format == Format::json ? print_json(console) : print_table(console);
  return {};
}

Result<void> Listing::print_form(Terminal& console, const ListingOptions& options) const {
  std::vector<std::vector<Cell>> lines;
  const auto add_line = [&](const Json& fields, Style style) -> Result<void> {
    const auto line = options.form->run(fields);
    if (!line) return line.refusal();
    if (options.headings)
      add_cells(lines, *line, style);
    else
      console.out.as_it_is(*line) << '\n';
    return {};
  };
  Json fields = Json::object();
  for (const Column& column : columns_) {
    std::string heading = column.heading == nullptr ? column.key : column.heading;
    if (column.heading == nullptr)
      for (char& c : heading) c = static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
    fields[column.key] = heading;
  }
  if (options.headings) {
    if (auto added = add_line(fields, Style::strong); !added) return added;
  }
  for (const auto& row : rows_) {
    for (std::size_t i = 0; i < row.size(); ++i)  // in a table, a tab of theirs is no new column
      fields[columns_[i].key] = options.headings ? Printable{plain_of(row[i])}.text() : plain_of(row[i]);
    if (auto added = add_line(fields, Style::plain); !added) return added;
  }
  print_columns(console, lines);
  return {};
}

void Listing::print_json(Terminal& console) const {
  for (const auto& row : rows_) {
    nlohmann::json object;
    for (std::size_t i = 0; i < row.size(); ++i) object[columns_[i].key] = plain_of(row[i]);
    if (object.contains("Self")) object["Self"] = object["Self"] == "true";  // the one that docker gives as a boolean
    console.out << Printable::json(go_escaped(object.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace)))
                << '\n';
  }
}

void Listing::print_table(Terminal& console) const {
  std::vector<std::vector<Cell>> lines{{}};
  for (const Column& column : columns_)
    if (column.heading != nullptr) lines.front().emplace_back(column.heading, Style::strong);
  for (const auto& row : rows_) {
    lines.emplace_back();
    for (std::size_t i = 0; i < row.size(); ++i)
      if (columns_[i].heading != nullptr) lines.back().push_back(row[i]);
  }
  print_columns(console, lines);
}

}  // namespace skein::cli
