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
        ClientSettings settings = Resolve(static _ => "", TextWriter.Null);
        Assert.Equal(new ClientSettings { Address = "127.0.0.1:8500", AddressHint = CliRun.AddressHint }, settings);
    }

    [Theory]
    [InlineData("true", true, false)]
    [InlineData("yes", true, true)]
    [InlineData("ON", true, true)]
    [InlineData("true\r", true, true)]
    [InlineData("ture", true, true)]
    [InlineData("false", false, false)]
    [InlineData("false\r", false, false)]
    [InlineData("no", false, false)]
    [InlineData("Off", false, false)]
    public void Any_value_that_does_not_mean_false_enables_TLS(string value, bool usesTls, bool warns)
    {
        using var error = new StringWriter();

        ClientSettings settings = Resolve(name => name == "CONSUL_HTTP_SSL" ? value : null, error);

        Assert.Equal((usesTls, warns), (settings.Ssl, error.ToString().Contains("CONSUL_HTTP_SSL", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("false", false)]
    [InlineData("0", false)]
    [InlineData("no", true)]
    [InlineData("yes", true)]
    public void Only_false_disables_the_verification(string value, bool verifies) =>
        Assert.Equal(verifies, Resolve(name => name == "CONSUL_HTTP_SSL_VERIFY" ? value : null, TextWriter.Null).SslVerify);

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

    private static ClientSettings Resolve(Func<string, string?> environment, TextWriter error) =>
        new ClientFlags(new FlagSet(), ClientFlagSets.Client).Resolve(
            new CommandContext { Out = TextWriter.Null, RawOut = Stream.Null, Error = error, In = Stream.Null, Environment = environment });
}
