using Consul.Fast.Daemon.Tests.Config;

namespace Consul.Fast.Daemon.Tests.Checks;

public sealed class ExternalCheckConfigTests
{
    [Theory]
    [InlineData("enabled = true", "external_checks.enabled requires external_checks.allowed_networks")]
    [InlineData("allowed_networks = [\"10.20.0.5\"]", "invalid cidr: 10.20.0.5; use a form such as")]
    [InlineData("group = \"a/b\"", "external_checks.group: \"a/b\" must consist of")]
    public void Invalid_settings_are_rejected(string keys, string error) =>
        Assert.Contains(error, ConfigSetup.AssertRejected($"external_checks {{ {keys} }}"));

    [Theory]
    [InlineData("", "external-node")]
    [InlineData("node_meta { zone = \"dmz\" }", "zone")]
    [InlineData("node_meta = {}", "")]
    public void Node_metadata_replaces_the_default(string keys, string expected) => Assert.Equal(
        expected,
        string.Join(' ', ConfigSetup.Server($"external_checks {{ {keys} }}").Config.ExternalChecks.NodeMeta.Select(static pair => pair.Key)));
}
