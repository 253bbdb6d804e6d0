using System.Text;

namespace Consul.Fast.Daemon.Tests.Cli;

/// <summary>Input of which a command could ignore a part without a message.</summary>
public sealed class SilentInputTests
{
    [Theory]
    [InlineData("Kind = \"service-defaults\" Name = \"a\" Kind = \"service-defaults\" Name = \"b\"", "Name is both \"a\" and \"b\"")]
    [InlineData("kind = \"service-defaults\" name = \"a\" Kind = \"service-router\" Name = \"a\"", "Kind is both")]
    [InlineData("""{"Kind":"service-defaults","Name":"a","Name":"b"}""", "Name is both")]
    [InlineData("""{"Kind":"service-defaults","Name":"a"} {"Kind":"service-defaults","Name":"b"}""", "after top-level value")]
    [InlineData("""[{"Kind":"service-defaults","Name":"a"}]""", "the input is a list")]
    public async Task Config_write_rejects_two_entries_in_one_file(string text, string error)
    {
        using var agent = new StubAgent { Otherwise = (200, "true") };
        CliRun run = await CliRun.Create(["config", "write", $"-http-addr={agent.Address}", "-"], [], Encoding.UTF8.GetBytes(text));
        Assert.Equal((1, 0), (run.Exit, agent.Requests.Count));
        Assert.Contains(error, run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Empty_token_file_gets_a_warning()
    {
        string file = Path.GetTempFileName();
        using var agent = new StubAgent { Otherwise = (200, "true") };
        CliRun run = await agent.Run("kv", "put", $"-token-file={file}", "k", "v");
        File.Delete(file);
        Assert.Equal((0, $"Warning: the token file {file} is empty; using the agent's default token, or the anonymous token\n"), (run.Exit, run.Error));
    }

    [Theory]
    [InlineData("@FILE", "", "", "the token file FILE")]
    [InlineData("@FILE", " \n", "", "the token file FILE")]
    [InlineData("-", "\n", "", "standard input")]
    [InlineData("@FILE", "secret\n", "secret", null)]
    [InlineData("", "", "", null)]
    public async Task Agent_token_that_empty_input_clears_gets_a_warning(string argument, string input, string token, string? source)
    {
        string file = Path.GetTempFileName();
        await File.WriteAllTextAsync(file, input);
        using var agent = new StubAgent { Otherwise = (200, "") };

        CliRun run = await CliRun.Create(
            ["acl", "set-agent-token", $"-http-addr={agent.Address}", "dns", Expand(argument)], [], Encoding.UTF8.GetBytes(input));
        File.Delete(file);

        string warning = source is null ? "" : $"Warning: {Expand(source)} is empty, so the agent's \"dns\" token was cleared\n";
        Assert.Equal(new CliRun(0, "ACL token \"dns\" set successfully\n", warning), run);
        Assert.Equal($$"""PUT /v1/agent/token/dns {"Token":"{{token}}"}""", Assert.Single(agent.Requests));

        string Expand(string text) => text.Replace("FILE", file, StringComparison.Ordinal);
    }
}
