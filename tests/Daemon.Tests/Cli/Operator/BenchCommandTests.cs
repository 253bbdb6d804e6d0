using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Cli.Bench;
using CsCheck;

namespace Consul.Fast.Daemon.Tests.Cli;

public sealed class BenchCommandTests
{
    private static readonly byte[] s_response = "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"u8.ToArray();

    [Fact]
    public async Task Reads_are_measured()
    {
        using var agent = new StubAgent { Otherwise = (200, "[]") };

        CliRun run = await agent.Run("bench", "-duration=200ms", "-grace=2m", "-connections=2", "-format=json");

        // The stub closes each connection after 100 responses, which must not count as a failure.
        Assert.True(run.Exit == 0, run.Error + run.Out);
        using JsonDocument report = JsonDocument.Parse(run.Out);
        long requests = report.RootElement.GetProperty("Requests").GetInt64();
        Assert.Equal(agent.Requests.Count(static request => request.Split('/') is ["GET ", "v1", "kv", _, "first"]), requests);
        // An agent would close a connection that sends nothing while the others connect.
        Assert.Equal(2, agent.Requests.Count(static request => request == "GET /v1/kv/bench-"));
    }

    [Theory]
    [InlineData("", 180)]
    [InlineData(""","Stats":{"limits":{"http_max_conns_per_loopback_client":"300"}}""", 270)]
    public async Task Connections_are_limited_by_the_setting_for_this_address(string loopback, int allowed)
    {
        using StubAgent agent = new StubAgent().Respond("GET /v1/agent/self", $$"""{"DebugConfig":{"HTTPMaxConnsPerClient":200} {{loopback}} }""");

        CliRun run = await agent.Run("bench", "-connections=300");

        Assert.EndsWith($"lower -connections to {allowed}\n", run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("127.0.0.2", 180, 6, 1100)]
    [InlineData("127.0.0.2,127.0.1.0/30,127.0.1.1", 540, 6, 371)]
    public async Task Limit_applies_to_each_source_address_and_names_the_value_to_set(string sources, int allowed, int needed, int value)
    {
        using StubAgent agent = new StubAgent().Respond("GET /v1/agent/self", """{"DebugConfig":{"HTTPMaxConnsPerClient":200}}""");

        CliRun run = await agent.Run("bench", "-connections=1000", $"-source-addr={sources}");

        Assert.EndsWith(
            $"for 1,000 connections, pass {needed} addresses with -source-addr, or reload the agent with the value {value} for "
            + $"limits.http_max_conns_per_client, or lower -connections to {allowed}\n", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Source_address_of_another_host_is_rejected_before_any_request()
    {
        using var agent = new StubAgent();

        CliRun run = await agent.Run("bench", "-source-addr=192.0.2.1");

        Assert.StartsWith("Error: cannot connect from 192.0.2.1: ", run.Error, StringComparison.Ordinal);
        Assert.Empty(agent.Requests);
    }

    [Theory]
    [InlineData(64, 512, 6400)]
    [InlineData(1000, 512, 10_000)]
    [InlineData(10_000, 0, 10_000)]
    [InlineData(4, 512 << 10, 4)]
    [InlineData(10_000, 512 << 10, 31)]
    public void Test_keys_fit_their_limit(int connections, int valueSize, int keys) =>
        Assert.Equal(keys, KeySpace.Fit(connections, valueSize).Keys);

    [Fact]
    public async Task Large_values_are_written_to_fewer_keys_with_a_warning()
    {
        using var agent = new StubAgent { Otherwise = (200, "[]") };

        CliRun run = await agent.Run("bench", "-work=put", "-value-size=524288", "-connections=4", "-duration=300ms", "-grace=2m");

        Assert.Contains("the run rewrites 4 keys instead of 100 per connection", run.Error, StringComparison.Ordinal);
        string[] writes = [.. agent.Requests.Select(static request => request.Split('?')[0])
            .Where(static request => request.Split('/') is ["PUT ", "v1", "kv", _, _, _])];
        Assert.NotEmpty(writes);
        Assert.All(writes, static write => Assert.Matches("/[0-3]/00$", write));
    }

    [Fact]
    public async Task Error_responses_are_reported_and_fail_the_command()
    {
        using var agent = new StubAgent { Otherwise = (403, "Permission denied") };

        CliRun rejected = await agent.Run("bench", "-duration=100ms");
        CliRun failed = await agent.Run(
            "bench", "-duration=200ms", "-grace=2m", "-connections=1", "-work=path", "-path=/v1/catalog/services?stale");

        Assert.Equal((1, ""), (rejected.Exit, rejected.Out));
        Assert.Contains("Permission denied", rejected.Error, StringComparison.Ordinal);
        Assert.Equal(1, failed.Exit);
        Assert.Contains("times: status 403", failed.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Results_are_printed_even_if_the_chart_cannot_be_written()
    {
        using var agent = new StubAgent { Otherwise = (200, "[]") };

        CliRun run = await agent.Run("bench", "-duration=100ms", "-grace=2m", "-connections=1", "-chart=/dev/null/chart.svg");

        Assert.Equal(1, run.Exit);
        Assert.Contains("answered  ", run.Out, StringComparison.Ordinal);
        Assert.StartsWith("Warning: the directory /dev/null does not exist", run.Error, StringComparison.Ordinal);
        Assert.Contains("/dev/null/chart.svg", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Every_pid_flag_is_used()
    {
        using var agent = new StubAgent { Otherwise = (200, "[]") };

        CliRun run = await agent.Run("bench", "-duration=100ms", "-pid=99999999", $"-pid={Environment.ProcessId}");

        Assert.Equal(new CliRun(1, "", "Error: there is no process 99999999 on this machine\n"), run);
    }

    [Fact]
    public async Task Process_that_is_named_twice_counts_once()
    {
        using var agent = new StubAgent { Otherwise = (200, "[]") };
        using Process server = Process.Start(new ProcessStartInfo("cat") { RedirectStandardInput = true, RedirectStandardOutput = true })!;
        // Once the process echoes a line, its memory usage is stable.
        await server.StandardInput.WriteLineAsync();
        await server.StandardOutput.ReadLineAsync();

        CliRun run = await agent.Run("bench", "-duration=100ms", "-grace=2m", "-format=json", $"-pid={server.Id},{server.Id}");

        using JsonDocument report = JsonDocument.Parse(run.Out);
        Assert.Equal(ProcessUsage.Measure([server.Id]).Memory, report.RootElement.GetProperty("ServerMemoryBytes").GetInt64());
        server.StandardInput.Close();
        await server.WaitForExitAsync();
    }

    [Fact]
    public async Task Results_are_printed_even_if_a_process_exits()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var end = new CancellationTokenSource();
        using Process server = Process.Start(new ProcessStartInfo("cat") { RedirectStandardInput = true })!;
        string[] args = ["bench", $"-http-addr={listener.LocalEndpoint}", "-duration=1h", "-connections=1", "-work=path", "-path=/v1/kv/a"];
        Task<CliRun> running = CliRun.Create([.. args, $"-pid={server.Id}"], [], cancellation: end.Token);

        using TcpClient client = await GetRequestsAsync(listener);
        server.StandardInput.Close();
        await server.WaitForExitAsync();
        await end.CancelAsync();
        await client.GetStream().WriteAsync(s_response);

        CliRun run = await running;
        Assert.Equal((1, $"Error: a process exited during the run: there is no process {server.Id} on this machine\n"), (run.Exit, run.Error));
        Assert.Contains("answered  ", run.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Request_in_flight_at_the_end_is_awaited_and_counted()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var end = new CancellationTokenSource();
        Task<BenchTally> running = RunAsync(listener, static plan => plan, end.Token);

        using TcpClient client = await GetRequestsAsync(listener);
        await end.CancelAsync();
        await client.GetStream().WriteAsync(s_response);

        Assert.Equal(1, (await running).Successes);
    }

    [Fact]
    public async Task Missing_response_is_a_failure()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var end = new CancellationTokenSource();
        Task<BenchTally> running = RunAsync(listener, static plan => plan with { Grace = TimeSpan.FromMilliseconds(10) }, end.Token);

        using TcpClient client = await GetRequestsAsync(listener);
        await end.CancelAsync();

        Assert.Equal([new("no response by the end of the run", 1)], (await running).Failures);
    }

    [Fact]
    public async Task Connection_closed_at_the_end_is_not_a_failure()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var end = new CancellationTokenSource();
        string[] args = ["bench", $"-http-addr={listener.LocalEndpoint}", "-duration=1h", "-connections=1", "-work=path", "-path=/v1/kv/a"];
        Task<CliRun> running = CliRun.Create(args, [], cancellation: end.Token);

        using TcpClient client = await GetRequestsAsync(listener);
        await end.CancelAsync();
        await client.GetStream().WriteAsync("HTTP/1.1 200 OK\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"u8.ToArray());

        CliRun run = await running;
        Assert.True(run.Exit == 0, run.Error + run.Out);
    }

    [Fact]
    public async Task Run_that_ends_before_its_threads_start_still_sends_one_request()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        Task<BenchTally> running = RunAsync(listener, static plan => plan, new CancellationToken(canceled: true));

        using TcpClient client = await GetRequestsAsync(listener);
        await client.GetStream().WriteAsync(s_response);

        Assert.Equal(1, (await running).Successes);
    }

    [Fact]
    public async Task Run_without_any_response_reports_an_error()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        using var agent = new StubAgent();

        CliRun run = await agent.Run(
            "bench", $"-http-addr={silent.LocalEndpoint}", "-duration=100ms", "-connections=1", "-work=path", "-path=/v1/kv/a");

        Assert.Equal((1, "Error: no request completed within the benchmark duration\n"), (run.Exit, run.Error));
    }

    [Theory]
    [InlineData("-work=dance", "Unknown workload: dance (get, put, path, health, dns, lock, mixed, watch or clients)")]
    [InlineData("-work=watch -rate=5", "-work=watch has no rate; set its load with -connections")]
    [InlineData("-ramp -rate=0", "-rate must be from 1 to 10000000, not 0")]
    [InlineData("-ramp -ramp-max=5", "-ramp-max must be from 1000 to 10000000, not 5")]
    [InlineData("-ramp-max=5", "-ramp-max needs -ramp")]
    [InlineData("-prefix=a/..", "-prefix must not contain \"//\", or a folder named \".\" or \"..\"")]
    [InlineData("-work=dns -dns-addr=127.0.0.1", "-dns-addr needs -work=dns, and must be IP:PORT")]
    [InlineData("-work=path", "-path and -work=path must be used together, and the path must start with /v1/")]
    [InlineData("-connections=0", "-connections must be from 1 to 10000, not 0")]
    [InlineData("-pid=one", "-pid must be a comma-separated list of process IDs, not \"one\"")]
    [InlineData("-source-addr=127.0.0.2,a", "-source-addr must list IP addresses, or IPv4 ranges from /32 to /22, not \"a\"")]
    [InlineData("-source-addr=127.0.0.0/8", "-source-addr must list IP addresses, or IPv4 ranges from /32 to /22, not \"127.0.0.0/8\"")]
    [InlineData("-source-addr=0.0.0.0", "-source-addr must list IP addresses, or IPv4 ranges from /32 to /22, not \"0.0.0.0\"")]
    [InlineData("-work=dns -source-addr=127.0.0.2", "-source-addr has no use with -work=dns, which opens no connections")]
    [InlineData("-duration=0s", "-duration must be positive")]
    public async Task Invalid_flags_are_rejected_before_any_request(string flags, string error)
    {
        using var agent = new StubAgent();

        Assert.Equal(new CliRun(1, "", error + "\n"), await agent.Run(["bench", .. flags.Split(' ')]));
        Assert.Empty(agent.Requests);
    }

    /// <summary>
    /// At a fixed rate, a server stall delays every request that was due during it, even though a connection sends one at a time
    /// (coordinated omission).
    /// </summary>
    [Fact]
    public async Task Server_stall_counts_for_every_request_that_was_due()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        Task serving = PauseOnceAsync(listener, TimeSpan.FromMilliseconds(500));

        BenchTally result = await RunAsync(listener, static plan => plan with { Duration = TimeSpan.FromSeconds(1.5), Rate = 100 }, default);

        await serving;
        Assert.Empty(result.Failures);
        // 50 requests were due during the stall, 40 of them more than 100 ms before it ended.
        Assert.InRange(result.Latencies.At(1 - (35.0 / result.Latencies.Count)), 100_000_000, long.MaxValue);
    }

    [Fact]
    public void Histogram_is_accurate_to_its_bucket_width() =>
        Gen.Select(Gen.Int[0, 60], Gen.Double[0, 1]).Select(static (bits, part) => (long)(Math.Pow(2, bits) * (1 + part))).Array[1, 200].Holds(times =>
        {
            var histogram = new LatencyHistogram();
            foreach (long time in times) histogram.Add(time);
            long[] sorted = [.. times.Order()];
            foreach (double share in (double[])[0.01, 0.5, 0.9, 1])
            {
                long exact = sorted[Math.Max(0, (int)Math.Ceiling(share * sorted.Length) - 1)];
                Assert.InRange(histogram.At(share), exact, exact + (exact / 60) + 1);
            }

            Assert.Equal((times.Length, sorted[^1]), (histogram.Count, histogram.Max));
        });

    /// <summary>Covers any fragmentation, with both Content-Length and chunked encoding.</summary>
    [Fact]
    public void Responses_are_read_completely() =>
        Gen.Select(Gen.Int[0, 300].Array[1, 8], Gen.Int[1, 60], Gen.Bool).Holds((lengths, step, inPieces) =>
        {
            var text = new StringBuilder();
            for (int i = 0; i < lengths.Length; i++)
            {
                string body = ((i % 3) switch { 0 => "false", 1 => "[]", _ => "[{" }).PadRight(lengths[i])[..lengths[i]];
                string piece = lengths[i] == 0 ? "" : $"{lengths[i]:X}\r\n{body}\r\n";
                text.Append($"HTTP/1.1 {200 + (i % 2)} OK\r\nX-Consul-Index: {i}\r\n")
                    .Append(inPieces ? $"Transfer-Encoding: chunked\r\n\r\n{piece}0\r\n\r\n" : $"Content-Length: {lengths[i]}\r\n\r\n{body}");
            }

            using var connection = new BenchConnection(new SlowStream(Encoding.ASCII.GetBytes(text.ToString()), step));
            for (int i = 0; i < lengths.Length; i++)
            {
                BenchResponse response = connection.ReceiveAsync(default).AsTask().GetAwaiter().GetResult();
                Assert.Equal(new BenchResponse(200 + (i % 2), (ulong)i, Closes: false), response);
                Assert.Equal(response.IsGood ? 0 : lengths[i], connection.ErrorBody.Length);
                Assert.Equal(i % 3 < 2 && lengths[i] > 1, connection.IsBodyNegative);
            }
        });

    private static async Task<BenchTally> RunAsync(TcpListener listener, Func<BenchPlan, BenchPlan> change, CancellationToken end)
    {
        using var channel = new HttpChannel(async cancellation =>
        {
            var client = new TcpClient();
            await client.ConnectAsync((IPEndPoint)listener.LocalEndpoint, cancellation);
            return client.GetStream();
        });
        var plan = new BenchPlan
        {
            Exchanges = [cancellation => channel.ExchangeAsync("GET / HTTP/1.1\r\nHost: a\r\n\r\n"u8.ToArray(), false, cancellation)],
            Duration = TimeSpan.FromHours(1),
            Grace = TimeSpan.FromMinutes(2),
        };
        var tally = new BenchTally();
        await new BenchRun(change(plan), tally).ExecuteAsync(end);
        return tally;
    }

    /// <summary>Accepts the next connection and waits until it has sent a request.</summary>
    private static async Task<TcpClient> GetRequestsAsync(TcpListener listener)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        TcpClient client = await listener.AcceptTcpClientAsync(deadline.Token);
        Assert.NotEqual(0, await client.GetStream().ReadAsync(new byte[1000], deadline.Token));
        return client;
    }

    private static async Task PauseOnceAsync(TcpListener listener, TimeSpan pause)
    {
        using TcpClient client = await listener.AcceptTcpClientAsync();
        NetworkStream stream = client.GetStream();
        byte[] request = new byte[1000];
        for (int count = 0; await stream.ReadAsync(request) > 0; count++)
        {
            if (count == 20) await Task.Delay(pause);
            await stream.WriteAsync(s_response);
        }
    }

    /// <summary>A stream that returns a few bytes per read.</summary>
    private sealed class SlowStream(byte[] bytes, int step) : MemoryStream(bytes)
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            base.ReadAsync(buffer[..Math.Min(step, buffer.Length)], cancellationToken);
    }
}
