// Makes pages that may take long, such as all metrics, on a thread of its own, one after the other,
// so that health probes never wait for them.
//
// Owner: the HttpServer, whose thread asks and collects. Bound: what is asked for and not collected
// is its owner's to bound: one page a connection.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "node/net/http/pages.h"

namespace aspen::net {

class PageMaker {
 public:
  // `notice` is called on the thread of pages when there is something to collect. Both outlive
  // this.
  PageMaker(const PageSources& sources, std::function<void()> notice);
  // Waits for the page in the making.
  ~PageMaker();
  PageMaker(const PageMaker&) = delete;
  PageMaker& operator=(const PageMaker&) = delete;

  struct Made {
    std::uint64_t connection = 0;
    HttpResponse response;
  };
  void ask(std::uint64_t connection, const HttpRequest& request);
  [[nodiscard]] std::vector<Made> collect();

 private:
  struct Asked {
    std::uint64_t connection = 0;
    std::string method;
    std::string path;
    std::string query;
  };
  void run();

  const PageSources& sources_;
  std::function<void()> notice_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<Asked> asked_;
  std::vector<Made> made_;
  bool stopping_ = false;
  std::thread thread_;  // last: it uses the others
};

}  // namespace aspen::net
