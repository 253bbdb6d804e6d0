using Consul.Fast.Daemon.Cli;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;

namespace Consul.Fast.Daemon.Tests.Cli;

/// <summary>Tests how commands locate the agent and what they send to it.</summary>
public sealed class ClientSettingsTests
{
    [Fact]
    public async Task Empty_flags_and_variables_count_as_not_set()
    {
        using var agent = new StubAgent { Otherwise = (200, "[]") };
        Assert.Equal(0, (await agent.Run("catalog", "datacenters", "-http-addr=", "-token=", "-ca-file=", "-datacenter=")).Exit);
        var context = new CommandContext
        {
            Out = TextWriter.Null,
            RawOut = Stream.Null,
            Error = TextWriter.Null,
            In = Stream.Null,
            Environment = static _ => "",
        };
        ClientSettings settings = new ClientFlags(new FlagSet(), ClientFlagSets.Client).Resolve(context);
        Assert.Equal(new ClientSettings { Address = "127.0.0.1:8500", AddressHint = CliRun.AddressHint }, settings);
    }

    [Theory]
    [InlineData("tökén", "'ö' at position 2")]
    [InlineData("a\nb", "'\\n' at position 2")]
    public async Task Token_with_invalid_header_characters_is_rejected(string token, string expected)
    {
        using var agent = new StubAgent();
        string file = Path.Combine(Directory.CreateTempSubdirectory("consul-fast-token-").FullName, "token");
        await File.WriteAllTextAsync(file, token);
        Assert.Equal(
            new CliRun(1, "", $"Error connecting to Consul agent: the ACL token has {expected}, which is not valid in a token\n"), await agent.Run("info", $"-token={token}"));
        Assert.Equal(
            new CliRun(1, "", $"Error connecting to Consul agent: the token in {file} has {expected}, which is not valid in a token\n"),
            await agent.Run("info", $"-token-file={file}"));
        Assert.Empty(agent.Requests);
        Directory.Delete(Path.GetDirectoryName(file)!, recursive: true);
    }
}
