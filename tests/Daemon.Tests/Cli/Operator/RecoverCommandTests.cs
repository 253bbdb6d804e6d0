using System.Text;

namespace Consul.Fast.Daemon.Tests.Cli;

/// <summary>Checks that recovery does nothing until the operator names the lost servers.</summary>
public sealed class RecoverCommandTests
{
    private const string Servers = """
        [{"ID":"a","Node":"s1","Address":"10.0.0.1:8300","InRaft":true,"Voter":true,"Answers":true,
        "Report":{"LastIndex":70,"LastTerm":3,"LastContact":"1m2s"}},
        {"ID":"b","Node":"s2","Address":"10.0.0.2:8300","InRaft":true,"Voter":true,"Error":"dial tcp 10.0.0.2:8300: connect: no route to host"},
        {"ID":"c","Node":"s3","Address":"10.0.0.3:8300","InRaft":true,"Voter":true,"Error":"no reply within 3 seconds"}]
        """;

    [Theory]
    [InlineData("s3 s2\n", true)]
    [InlineData("s2, c\r\n", true)]
    [InlineData("\n", false)]
    [InlineData("yes\n", false)]
    [InlineData("s2\n", false)]
    [InlineData("s1 s2 s3\n", false)]
    [InlineData("", false)]
    public async Task Lost_server_names_must_be_typed_to_confirm(string typed, bool works)
    {
        using StubAgent agent = new StubAgent().Respond("GET /v1/operator/servers", Servers)
            .Respond("PUT /v1/operator/raft/recover?give-up=b&give-up=c", "\"s1\"").Respond("PUT /v1/operator/raft/recover?give-up=c&give-up=b", "\"s1\"");
        CliRun run = await CliRun.Create(
            ["operator", "raft", "recover"], new() { ["CONSUL_HTTP_ADDR"] = agent.Address }, Encoding.UTF8.GetBytes(typed));
        Assert.Equal(works ? 0 : 1, run.Exit);
        Assert.Equal(works ? 2 : 1, agent.Requests.Count);
        Assert.Equal(works ? "" : "Nothing was changed. The lost servers are: s2 s3\n", run.Error);
        Assert.Contains("Its last contact with a leader was 1m2s ago.", run.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Server_error_is_printed()
    {
        using StubAgent agent = new StubAgent().Respond("GET /v1/operator/servers", Servers)
            .Respond("PUT /v1/operator/raft/recover?give-up=b&give-up=c", "s2 is alive in the gossip pool", status: 500);
        CliRun run = await agent.Run("operator", "raft", "recover", "-give-up=s2,s3");
        Assert.Equal(1, run.Exit);
        Assert.Contains("s2 is alive in the gossip pool", run.Error, StringComparison.Ordinal);
    }
}
