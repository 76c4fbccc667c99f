#include "tools/skein/machine/ecs/ecs_error.h"

#include <string_view>

namespace skein::cli {
namespace {

struct ErrorMeaning {
  std::string_view code;  // its beginning; the first row that fits counts
  Errc kind;
  std::string_view advice = "";
  bool is_quoted = true;  // false: the provider's message stays unsaid
};

constexpr std::string_view kOtherType =
    "Try another --aliyunecs-instance-type, or another --aliyunecs-zone or vSwitch.";
constexpr std::string_view kOtherDisk = "Try another --aliyunecs-system-disk-category or --aliyunecs-disk-category.";
constexpr std::string_view kOtherEndpoint = "Check --aliyunecs-api-endpoint and --aliyunecs-vpc-endpoint.";
constexpr std::string_view kOtherKey = "Check ECS_ACCESS_KEY_ID and ECS_ACCESS_KEY_SECRET.";

constexpr ErrorMeaning kMeanings[] = {
    {"Throttling", Errc::unavailable},
    {"InternalError", Errc::unavailable},
    {"UnknownError", Errc::unavailable},
    {"ServiceUnavailable", Errc::unavailable},
    {"SignatureNonceUsed", Errc::unavailable},   // the connection was lost, and its replacement sent the same again
    {"LastTokenProcessing", Errc::unavailable},  // the first request with this ClientToken is still being served
    {"IdempotentProcessing", Errc::unavailable},
    {"IncorrectInstanceStatus", Errc::failed_precondition},
    {"IncorrectEipStatus", Errc::failed_precondition},
    {"IncorrectRouteEntryStatus", Errc::failed_precondition},
    {"IncorrectVpcStatus", Errc::failed_precondition},
    {"IncorrectVSwitchStatus", Errc::failed_precondition},
    {"DependencyViolation", Errc::failed_precondition},
    {"OperationConflict", Errc::failed_precondition},
    {"TaskConflict", Errc::failed_precondition},
    {"AllocatedAlready", Errc::failed_precondition},
    {"BackendServer.configuring", Errc::failed_precondition},
    {"ServiceIsConfiguring", Errc::failed_precondition},
    {"IdempotentParameterMismatch", Errc::conflict},  // an earlier request with this ClientToken has been served
    {"KeyPair.AlreadyExist", Errc::already_exists},
    {"InvalidPermission.Duplicate", Errc::already_exists},
    {"InvalidAccessKeyId", Errc::unauthenticated, kOtherKey},
    {"SignatureDoesNotMatch", Errc::unauthenticated, kOtherKey, false},
    {"IncompleteSignature", Errc::unauthenticated, kOtherKey, false},
    {"InvalidTimeStamp", Errc::unauthenticated, "Set this computer's clock."},
    {"InvalidSecurityToken", Errc::unauthenticated, "Get new temporary keys and set ECS_SECURITY_TOKEN."},
    {"Forbidden.InstanceNotFound", Errc::not_found},
    {"Forbidden.RAM", Errc::forbidden, "The access key's user needs the right to this action."},
    {"OperationDenied.NoStock", Errc::exhausted, kOtherType},
    {"OperationDenied", Errc::exhausted, kOtherType},
    {"InvalidResourceType.NotSupported", Errc::exhausted, kOtherType},
    {"InvalidInstanceType.NotSupportDiskCategory", Errc::invalid, kOtherDisk},
    {"InvalidSystemDiskCategory", Errc::invalid, kOtherDisk},
    {"InvalidDataDiskCategory", Errc::invalid, kOtherDisk},
    {"InvalidDiskCategory", Errc::invalid, kOtherDisk},
    {"InvalidInstanceType", Errc::exhausted, kOtherType},
    {"Zone.NotOnSale", Errc::exhausted, kOtherType},
    {"ResourceNotAvailable", Errc::exhausted, kOtherType},
    {"InvalidAccountStatus.NotEnoughBalance", Errc::exhausted, "Top up the account."},
    {"QuotaExceed", Errc::exhausted, "Remove what is not needed, or ask the provider for a higher quota."},
    {"InvalidAction", Errc::unimplemented, kOtherEndpoint},
    {"InvalidApi.NotFound", Errc::unimplemented, kOtherEndpoint},
    {"InvalidVersion", Errc::unimplemented, kOtherEndpoint},
    {"NoSuchVersion", Errc::unimplemented, kOtherEndpoint},
    {"InvalidRegionId", Errc::invalid, "Check --aliyunecs-region."},
    {"NotSupportedEndpoint", Errc::invalid, "Check --aliyunecs-region and --aliyunecs-api-endpoint."},
};

const ErrorMeaning& meaning_of(std::string_view code) {
  static constexpr ErrorMeaning kOther{"", Errc::invalid};
  static constexpr ErrorMeaning kAbsent{"", Errc::not_found};
  for (const ErrorMeaning& meaning : kMeanings)
    if (code.starts_with(meaning.code)) return meaning;
  return code.ends_with(".NotFound") || code.ends_with(".NotExist") ? kAbsent : kOther;
}

}  // namespace

Refusal refusal_of(const EcsFailure& failure) {
  const ErrorMeaning& meaning = meaning_of(failure.code);
  std::string text = failure.action + ": ";
  if (!meaning.is_quoted)
    text += "the access key's secret is wrong";
  else
    text += failure.message.empty() ? "refused" : failure.message;
  while (text.ends_with('.')) text.pop_back();
  text += " (" + failure.code + (failure.request.empty() ? "" : ", request " + failure.request) + ")";
  if (!meaning.advice.empty()) text += ". " + std::string{meaning.advice};
  return {meaning.kind, text};
}

}  // namespace skein::cli
