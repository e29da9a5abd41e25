#include <atomic>
#include <chrono>
#include <cstdio>
#include <thread>

int main() {
    std::atomic<bool> stop{false};
    long rounds = 0;
    std::thread worker([&] { while (!stop) rounds++; });
    std::this_thread::sleep_for(std::chrono::milliseconds(30));
    stop = true;
    worker.join();
    std::printf("%ld rounds\n", rounds);
}
