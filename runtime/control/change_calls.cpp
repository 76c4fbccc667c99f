// ControlService: the calls that compare specs.
#include <optional>
#include <string>
#include <utility>

#include "runtime/control/answer_pages.h"
#include "runtime/control/control_service.h"
#include "runtime/grpc/status.h"
#include "runtime/history/spec_diff.h"
#include "runtime/history/spec_versions.h"

namespace skein {
namespace {

// The empty key makes each value the word "hidden".
std::optional<std::string> key_unless_shown(bool show_values) {
  return show_values ? std::nullopt : std::optional{std::string{}};
}

grpc::Status write_change_pages(Result<ChangeReport> report, grpc::ServerWriter<ChangeReport>& out) {
  if (!report) return to_status(report.refusal());
  ChangeReport lists;
  lists.mutable_objects()->Swap(report->mutable_objects());
  lists.mutable_authors()->Swap(report->mutable_authors());
  ChangeReport page = *std::move(report);
  std::size_t bytes = 0;
  const auto grew = [&](std::size_t more) {
    bytes += more;
    if (bytes < kPageBytes) return;
    out.Write(page);
    page.Clear();
    bytes = 0;
  };
  for (ObjectChange& object : *lists.mutable_objects()) grew((*page.add_objects() = std::move(object)).ByteSizeLong());
  for (ChangeAuthor& author : *lists.mutable_authors()) grew((*page.add_authors() = std::move(author)).ByteSizeLong());
  out.Write(page);
  return grpc::Status::OK;
}

}  // namespace

grpc::Status ControlService::Diff(grpc::ServerContext* context, const control::DiffRequest* request,
                                  grpc::ServerWriter<ChangeReport>* out) {
  const auto gateway = gateway_for(*context, __func__);
  if (!gateway) return to_status(gateway.refusal());
  const SpecReader reader{**gateway, key_unless_shown(request->show_values()), gone(*context, *gateway)};
  return write_change_pages(diff_specs(reader, *request), *out);
}

grpc::Status ControlService::ServiceHistory(grpc::ServerContext* context, const control::ServiceHistoryRequest* request,
                                            grpc::ServerWriter<ChangeReport>* out) {
  const auto gateway = gateway_for(*context, __func__);
  if (!gateway) return to_status(gateway.refusal());
  const SpecReader reader{**gateway, key_unless_shown(request->show_values()), gone(*context, *gateway)};
  return write_change_pages(service_versions(reader, *request), *out);
}

grpc::Status ControlService::ChangedFields(grpc::ServerContext* context, const control::ChangedFieldsRequest* request,
                                           grpc::ServerWriter<ChangeReport>* out) {
  const auto gateway = gateway_for(*context, __func__);
  if (!gateway) return to_status(gateway.refusal());
  const SpecReader reader{**gateway, key_unless_shown(false), gone(*context, *gateway)};
  return write_change_pages(changed_fields(reader, *request), *out);
}

}  // namespace skein
