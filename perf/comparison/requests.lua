-- A wrk script that cycles through a list of requests and measures the agents' CPU time in the steady state.
--
-- Arguments: the request file, the number of connections, the seconds to measure, and the agents' process IDs.
-- The file has one request per line: method, path, body and headers, separated by tabs. In a body, {n} is a running number.
--
-- The measured window starts after every connection has had time to complete a request, and ends while all are still busy. The first
-- handshakes and the abandoned last requests therefore do not distort a short window. The caller interrupts wrk when the window has been
-- reported.
local ffi = require("ffi")
ffi.cdef [[
  struct timespec { long seconds; long nanoseconds; };
  int clock_gettime(int clock, struct timespec *time);
  int clock_getcpuclockid(int process, int *clock);
]]

local MONOTONIC, WARM_UP_SECONDS, MINIMUM_WAVES = 1, 0.2, 4
local requests, cpu_clocks, connections, seconds = {}, {}
local sent, started, window, reported = 0
local time = ffi.new("struct timespec")

local function read_clock(clock)
  assert(ffi.C.clock_gettime(clock, time) == 0, "an agent has exited")
  return tonumber(time.seconds) + tonumber(time.nanoseconds) / 1e9
end

local function read_cpu()
  local sum = 0
  for _, clock in ipairs(cpu_clocks) do sum = sum + read_clock(clock) end
  return sum
end

local function parse(line)
  local method, path, body, rest = line:match("^(.-)\t(.-)\t(.-)\t(.*)$")
  local headers = {}
  for name, value in rest:gmatch("([^\t:]+): ([^\t]+)") do headers[name] = value end
  if body == "" then
    local text = wrk.format(method, path, headers)
    return function() return text end
  end
  return function() return wrk.format(method, path, headers, (body:gsub("{n}", string.format("%08d", sent)))) end
end

local function advance_window()
  local now = read_clock(MONOTONIC)
  if not started then
    started = now
  elseif not window then
    if now - started >= WARM_UP_SECONDS then window = { sent = sent, time = now, cpu = read_cpu() } end
  elseif now - window.time >= seconds and sent - window.sent >= MINIMUM_WAVES * connections then
    print(string.format("window %d %f %f", sent - window.sent, now - window.time, read_cpu() - window.cpu))
    io.stdout:flush()
    reported = true
  end
end

function init(args)
  for line in io.lines(args[1]) do table.insert(requests, parse(line)) end
  connections, seconds = tonumber(args[2]), tonumber(args[3])
  local clock = ffi.new("int[1]")
  for index = 4, #args do
    assert(ffi.C.clock_getcpuclockid(tonumber(args[index]), clock) == 0, "an agent has exited")
    table.insert(cpu_clocks, clock[0])
  end
end

function request()
  sent = sent + 1
  -- Slow requests complete in waves of one per connection, so the window starts and ends in the middle of a wave.
  if not reported and sent % connections == math.floor(connections / 2) then advance_window() end
  return requests[sent % #requests + 1]()
end

function done(summary)
  local errors = summary.errors
  print(string.format("total %d %d %d", summary.requests, summary.bytes, errors.connect + errors.read + errors.write + errors.status))
end
