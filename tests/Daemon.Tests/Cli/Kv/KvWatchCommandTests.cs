namespace Consul.Fast.Daemon.Tests.Cli;

public sealed class KvWatchCommandTests
{
    private const string Resync = """{"Index":5,"View":"ab","Resync":true,"Entries":[{"Key":"a/1","Value":"eAp5"}]}""";
    private const string Delta = """
        {"Index":8,"View":"ab","Commits":[{"Index":7,"Changes":[{"Key":"a/1","Entry":null},{"Key":"a/2","Entry":{"Value":"eg=="}}]}]}
        """;

    [Theory]
    [InlineData("-recurse", "5 resync\n5 set \"a/1\" \"x\\ny\"\n7 delete \"a/1\"\n7 set \"a/2\" \"z\"\n")]
    [InlineData("-base64", "5 resync\n5 set \"a/1\" \"eAp5\"\n7 delete \"a/1\"\n7 set \"a/2\" \"eg==\"\n")]
    [InlineData("-json", Resync + "\n" + Delta + "\n")]
    public async Task Changes_are_printed_until_the_token_is_denied(string flag, string output)
    {
        using StubAgent agent = new StubAgent()
            .Respond("GET /v1/kv/a/?changes=&recurse=&wait=1ms", Resync)
            .Respond("GET /v1/kv/a/?changes=&index=5&recurse=&view=ab", Delta)
            .Respond("GET /v1/kv/a/?changes=&index=8&recurse=&view=ab", "ACL not found", 403);
        CliRun run = await agent.Run("kv", "watch", "-recurse", flag, "a/");
        Assert.Equal((1, output), (run.Exit, run.Out));
        Assert.Contains("403 (ACL not found)", run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(404, "")]
    [InlineData(200, """[{"Key":"a"}]""")]
    public async Task Ordinary_response_is_not_mistaken_for_a_delta(int status, string body)
    {
        using var agent = new StubAgent { Otherwise = (status, body) };
        Assert.Equal(
            new CliRun(1, "", "Error! The agent does not support change streams: it runs Consul or an earlier release\n"),
            await agent.Run("kv", "watch", "a"));
    }

    [Fact]
    public async Task Terminal_controls_are_escaped_in_redirected_output()
    {
        using StubAgent agent = new StubAgent { Otherwise = (403, "ACL not found") }.Respond(
            "GET /v1/kv/a?changes=&wait=1ms", """{"Index":5,"View":"all","Resync":true,"Entries":[{"Key":"a\u202e","Value":"G8Kb"}]}""");
        Assert.Equal("5 resync\n5 set \"a\\u202e\" \"\\x1b\\u009b\"\n", (await agent.Run("kv", "watch", "a")).Out);
    }
}
