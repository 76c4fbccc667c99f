// The rows of `log report`: one for each event that a person caused. Pure.
#pragma once
#include <string>
#include <vector>

#include "events/proto/record.pb.h"
#include "tools/skein/format/listing.h"

namespace skein::cli {

// What the event does not contain.
struct ReportContext {
  std::string name;     // of the object
  std::string node;     // hostname of the record's origin
  std::string changes;  // of an update; empty: unknown
};

enum class ReportFor : bool { people, programs };  // programs get whole ids and times

std::vector<Column> report_columns();
std::vector<std::string> report_row(const Record& record, const Event& event, const ReportContext& context,
                                    ReportFor reader);

}  // namespace skein::cli
