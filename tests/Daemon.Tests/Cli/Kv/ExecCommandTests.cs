using Consul.Fast.Daemon.Cli.Execution;

namespace Consul.Fast.Daemon.Tests.Cli;

public sealed class ExecCommandTests
{
    private const string Folder = "/v1/kv/_rexec/s1";

    [Theory]
    [InlineData("exec -tag=t true", "Cannot provide tag filter without service filter.")]
    [InlineData("exec -node=( true", "Failed to compile node filter regexp: error parsing regexp: missing closing ): `(`")]
    [InlineData("exec -shell=false -", "Cannot configure -shell=false when reading from stdin")]
    public async Task Invalid_usage_is_rejected_before_any_request(string line, string expected)
    {
        using var agent = new StubAgent();
        Assert.Equal(new CliRun(1, "", expected + "\n"), await agent.Run(line.Split(' ')));
        Assert.Empty(agent.Requests);
    }

    [Theory]
    [InlineData("exec")]
    [InlineData("exec -")]
    public async Task Nothing_to_execute_shows_the_help(string line)
    {
        CliRun run = await CliRun.Create(line.Split(' '));
        Assert.Equal((1, ""), (run.Exit, run.Out));
        Assert.StartsWith("Must specify a command to execute\n\nUsage: consul-fast exec ", run.Error);
    }

    [Fact]
    public async Task Results_of_all_nodes_are_shown()
    {
        using StubAgent agent = Agent("n1/ack", "n1/exit", "n1/out/00000", "n1/out/00001", "n2/ack", "n2/exit", "n2/odd")
            .Respond($"GET {Folder}/n1/out/00000", """[{"Key":"k","Value":"YQoKYgo="}]""")
            .Respond($"GET {Folder}/n1/out/00001", """[{"Key":"k","Value":null}]""")
            .Respond($"GET {Folder}/n1/exit", """[{"Key":"k","Value":"MA=="}]""")
            .Respond($"GET {Folder}/n2/exit", """[{"Key":"k","Value":"LTE="}]""");
        CliRun run = await RunAsync(agent, "exec", "-verbose", "-wait=2s", "-wait-repl=0", "-node=n", "echo", "-n", "x");
        Assert.Equal((2, "Unknown key 'n2/odd', ignoring.\n"), (run.Exit, run.Error));
        Assert.StartsWith("""
            Created remote execution session: s1
            Uploaded remote execution spec
            Fired remote execution event: e1
            ==> n1: acknowledged
                n1: a
                n1: 
                n1: b
                n1:
            ==> n1: heartbeat received
            ==> n2: acknowledged
            ==> n1: finished with exit code 0
            ==> n2: finished with exit code -1
            2 / 2 node(s) completed / acknowledged
            Completed in 
            """, run.Out);
        Assert.Equal(
            [
                "GET /v1/agent/self",
                """PUT /v1/session/create {"Name":"Remote Exec","Behavior":"delete","TTL":"15s"}""",
                $"PUT {Folder}/job?acquire=s1 " + """{"Command":"echo -n x","Wait":2000000000}""",
                """PUT /v1/event/fire/_rexec?node=n {"Prefix":"_rexec","Session":"s1"}""",
            ],
            agent.Requests[..4]);
        // The session is destroyed first so that no agent can write after the results are deleted.
        Assert.Equal(["PUT /v1/session/destroy/s1", $"DELETE {Folder}?recurse="], agent.Requests[^2..]);
    }

    [Fact]
    public async Task Node_that_never_completes_is_a_failure()
    {
        using StubAgent agent = Agent("n1/ack");
        CliRun run = await RunAsync(agent, "exec", "-shell=false", "-wait=2s", "a", "b c");
        Assert.Equal(new CliRun(2, "0 / 1 node(s) completed / acknowledged\n", ""), run);
        Assert.Contains($"PUT {Folder}/job?acquire=s1 " + """{"Args":["a","b c"],"Wait":2000000000}""", agent.Requests);
    }

    [Fact]
    public async Task Session_in_a_remote_datacenter_uses_a_server_node_there()
    {
        using var agent = new StubAgent { Otherwise = (500, "no") };
        agent.Respond("GET /v1/agent/self?dc=dc2", """{"Config":{"NodeName":"n1","Datacenter":"dc1"}}""")
            .Respond("GET /v1/health/service/consul?dc=dc2&passing=1", """[{"Node":{"Node":"far"}}]""");
        CliRun run = await agent.Run("exec", "-datacenter=dc2", "true");
        Assert.Equal(new CliRun(1, "", "Failed to create session: Unexpected response code: 500 (no)\n"), run);
        Assert.Equal(
            "PUT /v1/session/create?dc=dc2 "
                + """{"Name":"Remote Exec via n1@dc1","Behavior":"delete","Node":"far","NodeChecks":[],"TTL":"15s"}""",
            agent.Requests[^1]);
    }

    /// <summary>Lets the wait for responses elapse only after the command has read all results.</summary>
    private static async Task<CliRun> RunAsync(StubAgent agent, params string[] args)
    {
        var time = new FakeTimeProvider();
        var hanging = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        agent.Hanging += () => hanging.TrySetResult();
        Task<CliRun> running = CliRun.Create(
            args, new() { ["CONSUL_HTTP_ADDR"] = agent.Address }, commands: [new ExecCommand { Time = time }]);
        await hanging.Task.WaitAsync(Until.Deadline);
        await time.AdvanceUntil(TimeSpan.FromMilliseconds(100), () => running.IsCompleted);
        return await running;
    }

    private static StubAgent Agent(params string[] results)
    {
        string keys = string.Join(',', results.Prepend("job").Select(static name => $"\"_rexec/s1/{name}\""));
        return new StubAgent { Otherwise = (200, "true") }
            .Respond("GET /v1/agent/self", """{"Config":{"NodeName":"n1","Datacenter":"dc1"}}""")
            .Respond($"GET {Folder}/?keys=&wait=2000ms", $"[{keys}]", index: 1)
            .Respond($"GET {Folder}/?index=1&keys=&wait=2000ms", "", status: 0)
            .Respond("PUT /v1/session/create", """{"ID":"s1"}""")
            .Respond($"PUT {Folder}/job?acquire=s1", "true")
            .Respond("PUT /v1/event/fire/_rexec", """{"ID":"e1"}""")
            .Respond("PUT /v1/event/fire/_rexec?node=n", """{"ID":"e1"}""");
    }
}
