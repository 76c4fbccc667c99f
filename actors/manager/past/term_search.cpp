#include "actors/manager/past/term_search.h"

#include <utility>

namespace skein {
namespace {

// Begins with all records from an index on, and takes ranges away in rising order.
class RemainingRanges {
 public:
  explicit RemainingRanges(LogIndex from) : rest_{from} {}

  void exclude(std::uint64_t records, LogIndex last) {
    const LogIndex before{last.value() - records};
    if (rest_ <= before) ranges_.push_back({rest_, before});
    rest_ = next(last);
  }
  std::vector<LogRange> finish() && {
    ranges_.push_back({rest_, kOpenEnd});
    return std::move(ranges_);
  }
  LogIndex rest() const { return rest_; }

 private:
  std::vector<LogRange> ranges_;
  LogIndex rest_;  // nothing from here on is excluded yet
};

bool has_terms_of(const TermQuery& query, SegmentTerms& terms) {
  return may_match([&](Term32 term) { return terms.has(term); }, query);
}

Result<void> exclude_segments(const SegmentStore& segments, const TermQuery& query, LogIndex last,
                              RemainingRanges& ranges) {
  return segments.each_terms(ranges.rest(), last, [&](LogIndex end, SegmentTerms& terms) {
    if (!has_terms_of(query, terms)) ranges.exclude(kSegmentRecords, end);
  });
}

}  // namespace

Result<std::vector<LogRange>> ranges_that_may_match(const SegmentStore& segments, const TermQuery& query,
                                                    LogIndex from) {
  std::vector<LogIndex> sections;  // the ends of those that cannot match
  const auto look = [&](LogIndex end, SegmentTerms& terms) {
    if (!has_terms_of(query, terms)) sections.push_back(end);
  };
  if (auto read = segments.each_section(from, kOpenEnd, look); !read) return read.refusal();
  RemainingRanges ranges{from};
  for (const LogIndex end : sections) {
    if (auto read = exclude_segments(segments, query, LogIndex{end.value() - kSectionRecords}, ranges); !read)
      return read.refusal();
    ranges.exclude(kSectionRecords, end);
  }
  if (auto read = exclude_segments(segments, query, kOpenEnd, ranges); !read) return read.refusal();
  return std::move(ranges).finish();
}

}  // namespace skein
