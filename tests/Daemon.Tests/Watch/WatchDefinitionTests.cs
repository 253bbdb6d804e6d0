using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Tests.Config;
using Consul.Fast.Daemon.Watch;

namespace Consul.Fast.Daemon.Tests.Watch;

/// <summary>Tests watch definitions in the agent configuration. The error messages match Consul's.</summary>
public sealed class WatchDefinitionTests
{
    private const string NotParsed = "Failed to parse watch (map[string]interface {}{";

    [Theory]
    [InlineData("handler_type = \"foo\" args = [\"a\"]", "Handler type 'foo' not recognized")]
    [InlineData("type = \"connect_roots\" args = [\"a\"]", "Watch type connect_roots is not allowed in agent config")]
    [InlineData("type = \"nodes\"", "Must define a watch handler")]
    [InlineData("type = \"nodes\" args = [\"a\"] handler = \"a\"", "Only one watch handler allowed")]
    [InlineData("type = \"nodes\" args = [\"a\", 5]", "Watch args must be a list of strings")]
    [InlineData("type = \"nodes\" handler = 5", "Watch handler must be a string")]
    [InlineData("key = \"a\"", NotParsed + "\"key\":\"a\"}): Watch type must be specified")]
    [InlineData("type = 5 token = \"secret\"", NotParsed + "\"type\":5}): Expecting type to be a string")]
    [InlineData("type = \"zz\" token = \"secret\"", NotParsed + "}): Unsupported watch type: zz")]
    [InlineData("type = \"key\"", NotParsed + "}): Must specify a single key to watch")]
    [InlineData("type = \"keyprefix\"", NotParsed + "}): Must specify a single prefix to watch")]
    [InlineData("type = \"service\"", NotParsed + "}): Must specify a single service to watch")]
    [InlineData("type = \"checks\" service = \"a\" state = \"any\"", NotParsed + "}): Cannot specify service and state")]
    [InlineData("type = \"nodes\" stale = \"true\"", NotParsed + "\"stale\":\"true\"}): Expecting stale to be a boolean")]
    [InlineData("type = \"service\" service = \"a\" tag = [\"a\", 5]",
        NotParsed + "\"tag\":[]interface {}{\"a\", 5}}): Index 1 of tag expected to be string")]
    [InlineData("type = \"service\" service = \"a\" tag = 5", NotParsed + "\"tag\":5}): Expecting tag to be a string or []string")]
    [InlineData("type = \"nodes\" args = [\"a\"] x = true y = [2.5]",
        NotParsed + "\"args\":[]interface {}{\"a\"}, \"x\":true, \"y\":\"<hidden>\"}): Invalid parameters: [x y]")]
    public void Invalid_watch_is_rejected(string watch, string expected) => Assert.Equal(expected, AssertRejected(watch));

    [Theory]
    [InlineData("", "Handler type 'http' requires 'http_handler_config' to be set")]
    [InlineData("http_handler_config { method = \"PUT\" }", "Failed to parse 'http_handler_config': Requires 'path' to be set")]
    [InlineData("http_handler_config { path = \"http://a\" timeout = \"x\" }",
        "Failed to parse 'http_handler_config': Failed to parse timeout: time: invalid duration \"x\"")]
    [InlineData("http_handler_config = \"http://a\"", "Failed to parse 'http_handler_config': Expecting http_handler_config to be a map")]
    [InlineData("http_handler_config { path = 5 }", "Failed to parse 'http_handler_config': Expecting path to be a string")]
    [InlineData("http_handler_config { path = \"http://a\" header { A = 5 } }",
        "Failed to parse 'http_handler_config': Expecting header A to be a list of strings")]
    public void Invalid_http_handler_is_rejected(string handler, string expected) =>
        Assert.EndsWith($"}}): {expected}", AssertRejected($"type = \"nodes\" handler_type = \"http\" {handler}"));

    [Fact]
    public void Http_handler_has_defaults()
    {
        HttpHandlerConfig plain = Read("type = \"nodes\" handler_type = \"http\" http_handler_config { path = \"http://a\" }").Http!;
        Assert.Equal(("http://a", "POST", TimeSpan.FromSeconds(10), false), (plain.Path, plain.Method, plain.Timeout, plain.TlsSkipVerify));
        HttpHandlerConfig full = Read("type = \"nodes\" handler_type = \"http\" http_handler_config = { path = \"http://a\" method = \"PUT\" "
            + "timeout = \"1m\" tls_skip_verify = true header { A = [\"1\", \"2\"] B = [\"3\"] } }").Http!;
        Assert.Equal(("PUT", TimeSpan.FromMinutes(1), true), (full.Method, full.Timeout, full.TlsSkipVerify));
        Assert.Equal([new("A", "1"), new("A", "2"), new("B", "3")], full.Header);
    }

    [Fact]
    public void Watches_require_an_HTTP_endpoint() => Assert.Equal(
        "watch plans require an HTTP or HTTPS endpoint",
        AssertConfigRejected("ports { http = -1 }", "watches { type = \"nodes\" args = [\"a\"] }"));

    [Fact]
    public void Watches_from_all_files_are_merged() => Assert.Equal(["nodes", "services"], AgentWatches.Read(ConfigSetup.Server(
        "watches { type = \"nodes\" args = \"a\" }", "watches = [{ type = \"services\" handler = \"a\" }]").Config)
        .Select(static watch => watch.Plan.Type));

    private static string AssertRejected(string watch) => AssertConfigRejected($"watches = [{{ {watch} }}]");

    private static string AssertConfigRejected(params string[] hcl) =>
        Assert.Throws<ConfigException>(() => AgentWatches.Read(ConfigSetup.Server(hcl).Config)).Message;

    private static WatchDefinition Read(string watch) =>
        Assert.Single(AgentWatches.Read(ConfigSetup.Server($"watches = [{{ {watch} }}]").Config));
}
