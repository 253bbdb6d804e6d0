using System.Text;

namespace Consul.Fast.Daemon.Tests.Cli;

/// <summary>Tests the keys and sessions of <c>consul lock</c>, which must be compatible with all other Consul clients.</summary>
public sealed class LockCommandTests
{
    private const string Self = "GET /v1/agent/self";
    private const string Renew = "PUT /v1/session/renew/s1";
    private const string SelfBody = """{"Config":{"NodeName":"n1"}}""";
    private const string LockFlags = "3304740253564472344";
    private const string SemaphoreFlags = "16210313421097356768";

    [Theory]
    [InlineData("lock", "Key prefix and child command must be specified")]
    [InlineData("lock p", "Key prefix and child command must be specified")]
    [InlineData("lock -n=0 p true", "Lock holder limit must be positive")]
    [InlineData("lock -timeout=-1s p true", "Timeout must be positive")]
    [InlineData("lock -try=-1s p true", "Timeout must be positive")]
    [InlineData("lock -monitor-retry=-1 p true", "Number for 'monitor-retry' must be >= 0")]
    [InlineData("lock -n=2 / true", "Lock setup failed: missing prefix")]
    public async Task Invalid_usage_is_rejected_before_any_request(string line, string expected)
    {
        using var agent = new StubAgent();
        Assert.Equal(new CliRun(1, "", expected + "\n"), await agent.Run(line.Split(' ')));
        Assert.Empty(agent.Requests);
    }

    [Theory]
    [InlineData("-shell=false p /no/such/program", 1)]
    [InlineData("p /no/such/program 2>/dev/null", 1)]
    [InlineData("-child-exit-code -shell=false p /no/such/program", 2)]
    [InlineData("p exit 3", 0)]
    public async Task Program_that_cannot_start_is_an_error(string line, int exit)
    {
        string release = $"PUT /v1/kv/p/.lock?flags={LockFlags}&release=s1";
        using StubAgent agent = Agent()
            .Respond($"PUT /v1/kv/p/.lock?acquire=s1&flags={LockFlags}", "true")
            .Respond("GET /v1/kv/p/.lock?consistent=", $$"""[{"Key":"p/.lock","Flags":{{LockFlags}},"Session":"s1"}]""")
            .Respond(release, "true");
        Assert.Equal(exit, (await agent.Run(["lock", .. line.Split(' ')])).Exit);
        Assert.Contains(release, agent.Requests);
    }

    [Fact]
    public async Task Lock_is_acquired_released_and_deleted()
    {
        using StubAgent agent = Agent()
            .Respond($"PUT /v1/kv/p/.lock?acquire=s1&flags={LockFlags}", "true")
            .Respond("GET /v1/kv/p/.lock?consistent=", $$"""[{"Key":"p/.lock","Flags":{{LockFlags}},"Session":"s1"}]""")
            .Respond($"PUT /v1/kv/p/.lock?flags={LockFlags}&release=s1", "true")
            .Respond("GET /v1/kv/p/.lock", $$"""[{"Key":"p/.lock","Flags":{{LockFlags}},"ModifyIndex":7}]""")
            .Respond("DELETE /v1/kv/p/.lock?cas=7", "true");
        CliRun run = await agent.Run("lock", "-verbose", "-child-exit-code", "/p", "exit", "3");
        Assert.Equal((2, "Error running handler: exit status 3\n"), (run.Exit, run.Error));
        Assert.Equal("""
            Setting up lock at path: p/.lock
            Attempting lock acquisition
            Starting handler
            Child terminated, releasing lock
            Cleanup succeeded

            """, run.Out);
        Assert.Equal(
            [
                Self,
                """PUT /v1/session/create {"Name":"Consul lock for 'exit 3' at 'p'","LockDelay":"22s","TTL":"15s"}""",
                "GET /v1/kv/p/.lock?wait=15000ms",
                $"PUT /v1/kv/p/.lock?acquire=s1&flags={LockFlags}",
                $"PUT /v1/kv/p/.lock?flags={LockFlags}&release=s1",
                "GET /v1/kv/p/.lock",
                "DELETE /v1/kv/p/.lock?cas=7",
                "PUT /v1/session/destroy/s1",
            ],
            agent.Requests.Where(static request => request != Renew && !request.Contains("consistent", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Semaphore_records_its_holders()
    {
        const string entry = """{"Limit":2,"Holders":{"dead":true,"s0":true}}""";
        using StubAgent agent = Agent()
            .Respond($"PUT /v1/kv/p/s1?acquire=s1&flags={SemaphoreFlags}", "true")
            .Respond("GET /v1/kv/p?recurse=&wait=15000ms", Pairs(entry))
            .Respond($"PUT /v1/kv/p/.lock?cas=5&flags={SemaphoreFlags}", "true")
            .Respond("GET /v1/kv/p?consistent=&recurse=", Pairs("""{"Limit":2,"Holders":{"s1":true}}"""))
            .Respond("GET /v1/kv/p/.lock", "[]")
            .Respond("DELETE /v1/kv/p/s1", "true")
            .Respond("GET /v1/kv/p?recurse=", Pairs(entry));
        CliRun run = await agent.Run("lock", "-verbose", "-n=2", "-name=me", "p", "true");
        Assert.Equal((0, ""), (run.Exit, run.Error));
        Assert.EndsWith("Cleanup aborted, lock in use\n", run.Out);
        Assert.Contains("""PUT /v1/session/create {"Name":"me","Behavior":"delete","NodeChecks":[],"TTL":"15s"}""", agent.Requests);
        Assert.Contains(
            $"PUT /v1/kv/p/.lock?cas=5&flags={SemaphoreFlags} " + """{"Limit":2,"Holders":{"s0":true,"s1":true}}""", agent.Requests);
    }

    [Theory]
    [InlineData("""{"Limit":3}""", SemaphoreFlags, "semaphore limit conflict (lock: 3, local: 2)")]
    [InlineData("""{"Limit":2}""", LockFlags, "Existing key does not match semaphore use")]
    [InlineData("""{"Limit":"a"}""", SemaphoreFlags, "lock decoding failed: json: cannot unmarshal string into Go value of type uint64")]
    public async Task Semaphore_with_conflicting_settings_is_rejected(string entry, string flags, string expected)
    {
        using StubAgent agent = Agent()
            .Respond($"PUT /v1/kv/p/s1?acquire=s1&flags={SemaphoreFlags}", "true")
            .Respond("GET /v1/kv/p?recurse=&wait=15000ms", Pairs(entry, flags));
        Assert.Equal(new CliRun(1, "", $"Lock acquisition failed: {expected}\n"), await agent.Run("lock", "-n=2", "p", "true"));
        Assert.Equal("PUT /v1/session/destroy/s1", agent.Requests[^1]);
    }

    [Fact]
    public async Task Lock_held_by_another_session_is_awaited_until_the_timeout()
    {
        using StubAgent agent = Agent($$"""[{"Key":"p/.lock","Flags":{{LockFlags}},"Session":"other"}]""");
        CliRun run = await agent.Run("lock", "-timeout=50ms", "p", "true");
        Assert.Equal(new CliRun(1, "", "Shutdown triggered or timeout during lock acquisition\n"), run);
        Assert.DoesNotContain(agent.Requests, static request => request.Contains("acquire", StringComparison.Ordinal));
    }

    /// <param name="otherwise">The response body for requests that have no canned response.</param>
    private static StubAgent Agent(string? otherwise = null) => new StubAgent { Otherwise = (otherwise is null ? 404 : 200, otherwise ?? "") }
        .Respond(Self, SelfBody)
        .Respond("PUT /v1/session/create", """{"ID":"s1"}""")
        .Respond(Renew, """[{"ID":"s1"}]""")
        .Respond("PUT /v1/session/destroy/s1", "true");

    private static string Pairs(string entry, string flags = SemaphoreFlags) => $$"""
        [{"Key":"p/.lock","Flags":{{flags}},"Value":"{{Convert.ToBase64String(Encoding.UTF8.GetBytes(entry))}}","ModifyIndex":5},
         {"Key":"p/s0","Session":"s0"},{"Key":"p/s1","Session":"s1"}]
        """;
}
