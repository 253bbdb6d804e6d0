namespace Consul.Fast.Daemon.Tests.Cli;

public sealed class DoctorPerformanceTests
{
    private const string SlowDisk = """{"SyncMilliseconds":2000,"CommitMilliseconds":2100}""";

    [Theory]
    [InlineData("", 2, "WARNING   disks: writes take 2.1 s, because syncs take 2.0 s on all servers. Move the data directory")]
    [InlineData("performance", 2, "WARNING   performance: writes take 2.1 s, because syncs take 2.0 s on all servers.")]
    [InlineData("cluster", 0, "OK        membership, quorum\n")]
    public async Task Slow_disks_are_reported_but_do_not_hold_up_an_upgrade(string only, int exit, string expected)
    {
        using StubAgent agent = DoctorStubs.CreateAgent(Voter("s1", SlowDisk), Voter("s2", SlowDisk), Voter("s3", SlowDisk));
        CliRun run = await agent.Run("doctor", $"-only={only}");
        Assert.StartsWith(expected, run.Out, StringComparison.Ordinal);
        Assert.Equal(exit, run.Exit);
    }

    [Theory]
    [InlineData("""{"SyncMilliseconds":150,"CommitMilliseconds":160}""", "ADVISORY", 0)]
    [InlineData("""{"CPUWaitingThreads":2,"CPULimitCores":2,"CommitMilliseconds":499}""", "ADVISORY", 0)]
    [InlineData("""{"CPUWaitingThreads":2,"CPULimitCores":2,"CommitMilliseconds":500}""", "WARNING", 2)]
    [InlineData("""{"CPUThrottledShare":0.5,"CPULimitCores":1}""", "WARNING", 2)]
    public async Task Small_delay_does_not_change_the_exit_code(string load, string label, int exit)
    {
        using StubAgent agent = DoctorStubs.CreateAgent(Voter("s1", load), Voter("s2", "{}"), Voter("s3", "{}"));
        CliRun run = await agent.Run("doctor", "-only=performance");
        Assert.StartsWith(label, run.Out, StringComparison.Ordinal);
        Assert.Equal(exit, run.Exit);
    }

    [Theory]
    [InlineData("""{"LongestSyncMilliseconds":2000,"CommitMilliseconds":900}""", "disks: some syncs stall for 2.0 s on s1.")]
    [InlineData("""{"CPUBusiestThreadShare":1,"CPUCores":1,"CPULimitCores":8,"CommitMilliseconds":900}""", "performance: one thread")]
    public async Task Stall_and_saturated_thread_are_advisories_although_writes_are_slow(string load, string expected)
    {
        using StubAgent agent = DoctorStubs.CreateAgent(Voter("s1", load), Voter("s2", "{}"), Voter("s3", "{}"));
        CliRun run = await agent.Run("doctor", "-only=disks,performance");
        Assert.StartsWith($"ADVISORY  {expected}", run.Out, StringComparison.Ordinal);
        Assert.DoesNotContain("Add cores", run.Out, StringComparison.OrdinalIgnoreCase);
        Assert.Equal(0, run.Exit);
    }

    [Theory]
    [InlineData("limits.request_limits.read_rate", "ADVISORY", 0)]
    [InlineData("limits.request_limits.write_rate", "ADVISORY", 0)]
    [InlineData("limits.rpc_rate", "ADVISORY", 0)]
    [InlineData("limits.http_max_conns_per_client", "WARNING", 2)]
    [InlineData("watches", "WARNING", 2)]
    public async Task Configured_rate_limit_does_not_change_the_exit_code(string limit, string label, int exit)
    {
        using StubAgent agent = DoctorStubs.CreateAgent(Voter("s1", $$"""{"Rejections":[{"Limit":"{{limit}}","Count":500}]}"""));
        CliRun run = await agent.Run("doctor", "-only=performance");
        Assert.Matches($"^{label} +performance: server s1 has recently rejected", run.Out);
        Assert.Equal(exit, run.Exit);
    }

    [Theory]
    [InlineData("limits.rpc_rate", 10, "10 requests because of limits.rpc_rate")]
    [InlineData("watches", 10, "10 blocking queries and streams because of its memory budget")]
    [InlineData("limits.rpc_rate", 9, null)]
    public async Task Limit_of_a_client_agent_is_an_advisory(string limit, int count, string? expected)
    {
        using StubAgent agent = DoctorStubs.CreateAgent(Voter("s1", "{}"))
            .Respond("GET /v1/agent/self", DoctorStubs.Self(stats: $$""" "recent_rejections":{"{{limit}}":"{{count}}"} """));
        CliRun run = await agent.Run("doctor", "-only=performance");
        Assert.StartsWith(
            expected is null ? "NOTE" : $"ADVISORY  performance: client agent s1 has recently rejected {expected}. ", run.Out,
            StringComparison.Ordinal);
        Assert.Equal(0, run.Exit);
    }

    [Fact]
    public async Task Unknown_heap_is_not_shown_as_empty()
    {
        using StubAgent agent = DoctorStubs.CreateAgent(Voter("s1", """{"HeapBytes":0,"HeapLimitBytes":104857600}"""));
        Assert.Contains("s1: heap limit 100 MiB;", (await agent.Run("doctor", "-only=performance")).Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(69, false)]
    [InlineData(70, true)]
    public async Task Catalog_is_not_read_from_a_server_that_is_short_of_memory(int heapBytes, bool isSkipped)
    {
        using StubAgent agent = DoctorStubs.CreateAgent(Voter("s1", $$"""{"HeapBytes":{{heapBytes}},"HeapLimitBytes":100}"""));
        string output = (await agent.Run("doctor", "-only=performance,services")).Out;
        Assert.Equal(isSkipped, output.Contains("SKIPPED   services: the memory of s1 is nearly full", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Figures_are_shown_and_servers_without_any_cause_no_finding()
    {
        const string Leader = """
            {"CommitMilliseconds":3,"SyncMilliseconds":1.25,"CPUCores":1,"CPULimitCores":4,"CPUDelayMilliseconds":0.1,"GCPauseShare":0.01,
             "HeapBytes":10485760,"HeapLimitBytes":104857600,"Followers":[{"ID":"s2","RoundTripMilliseconds":0.4,"LagMilliseconds":12}]}
            """;
        using StubAgent agent = DoctorStubs.CreateAgent(Voter("s1", Leader), DoctorStubs.Voter("s2"), Voter("s3", "{}"));
        const string Expected = "NOTE      performance: s1: commit 3.0 ms, sync 1.3 ms, CPU 25% of 4 cores, wait for a core 0.1 ms, "
            + "GC pauses 1%, heap 10 MiB of 100 MiB, round trip to s2 0.4 ms with lag 12 ms\n"
            + "NOTE      performance: s2: reports no figures\nNOTE      performance: s3: has too few measurements yet\n";
        Assert.Equal(new CliRun(0, Expected, ""), await agent.Run("doctor", "-only=performance"));
    }

    private static string Voter(string name, string load) =>
        DoctorStubs.Voter(name).Replace("\"Version\"", $"\"Load\":{load},\"Version\"", StringComparison.Ordinal);
}
