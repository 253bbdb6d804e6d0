using Consul.Fast.Daemon.Tests.Cli;

namespace Consul.Fast.Daemon.Tests.Watch;

public sealed class WatchCommandTests : IDisposable
{
    private readonly StubAgent _agent = new StubAgent().Respond("GET /v1/status/leader", "\"127.0.0.1:8300\"")
        .Respond("GET /v1/kv/k", """[{"Key":"k","Value":"PHg+"}]""", index: 7).Respond("GET /v1/kv/k?index=7", "", status: 0);

    public void Dispose() => _agent.Dispose();

    [Theory]
    [InlineData("Unsupported watch type: zz", "-type=zz")]
    [InlineData("Type connect_leaf is not supported in the CLI tool", "-type=connect_leaf")]
    [InlineData("Must specify a single key to watch", "-type=key")]
    [InlineData("Cannot specify service and state", "-type=checks", "-service=a", "-state=any")]
    [InlineData("Unsupported state: zz", "-type=checks", "-state=zz")]
    [InlineData("Invalid parameters: [key]", "-type=nodes", "-key=a")]
    [InlineData("Failed to parse passingonly flag: strconv.ParseBool: parsing \"x\": invalid syntax", "-type=nodes", "-passingonly=x")]
    public async Task Invalid_flags_are_rejected(string error, params string[] flags) =>
        Assert.Equal(new CliRun(1, "", error + "\n"), await _agent.Run(["watch", .. flags]));

    [Fact]
    public async Task Type_is_required()
    {
        CliRun run = await _agent.Run("watch");
        Assert.Equal(1, run.Exit);
        Assert.StartsWith("Watch type must be specified\n\nUsage: consul-fast watch [options] [child...]\n", run.Error);
    }

    [Fact]
    public async Task Without_a_command_the_first_result_is_printed() => Assert.Equal(
        new CliRun(0, """
            {
                "Key": "k",
                "CreateIndex": 0,
                "ModifyIndex": 0,
                "LockIndex": 0,
                "Flags": 0,
                "Value": "PHg+",
                "Session": ""
            }

            """, ""),
        await _agent.Run("watch", "-type=key", "-key=k"));

    [Theory]
    [InlineData("Error executing handler: exit status 7", "exit $CONSUL_INDEX")]
    [InlineData("Error executing handler: signal: killed", "kill", "-9", "$$")]
    [InlineData("Error starting handler: exec: \"no-such-command\": executable file not found in $PATH", "-shell=false", "no-such-command")]
    public async Task Command_that_fails_ends_the_watch(string error, params string[] words) =>
        Assert.Equal(new CliRun(1, "", error + "\n"), await _agent.Run(["watch", "-type=key", "-key=k", .. words]));

    [Fact]
    public async Task Flags_after_the_command_are_passed_to_it()
    {
        string file = Path.Combine(Path.GetTempPath(), Guid.NewGuid().ToString());
        CliRun run = await _agent.Run("watch", "-type=key", "-key=k", "-shell=false", "sh", "-c", $"cat > {file}; exit 1", "-type=x");
        Assert.Equal(1, run.Exit);
        Assert.Equal(
            """{"Key":"k","CreateIndex":0,"ModifyIndex":0,"LockIndex":0,"Flags":0,"Value":"PHg+","Session":""}""" + "\n",
            await File.ReadAllTextAsync(file));
        File.Delete(file);
    }

    [Fact]
    public async Task Unreachable_agent_is_reported_immediately() => Assert.Equal(
        new CliRun(1, "", "Error querying Consul agent: Get \"http://127.0.0.1:1/v1/status/leader\": "
            + $"dial tcp 127.0.0.1:1: connect: connection refused{CliRun.AddressHint}\n"),
        await CliRun.Create("watch", "-type=nodes", "-http-addr=127.0.0.1:1"));
}
