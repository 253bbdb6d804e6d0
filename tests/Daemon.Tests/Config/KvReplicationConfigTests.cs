using Consul.Fast.Daemon.Config.Runtime;

namespace Consul.Fast.Daemon.Tests.Config;

public sealed class KvReplicationConfigTests
{
    private const string Valid = """kv_replication { source_datacenter = "DC2" prefix = "a/" }""";

    [Fact]
    public void Destination_defaults_to_the_prefix()
    {
        KvReplicationRule rule = Assert.Single(ConfigSetup.Server(Valid).Config.KvReplication);
        Assert.Equal(("dc2", "a/", "a/"), (rule.SourceDatacenter, rule.Prefix, rule.DestinationPrefix));
    }

    [Theory]
    [InlineData("prefix = \"b/\"", "source_datacenter must name another datacenter")]
    [InlineData("prefix = \"b/\" source_datacenter = \"dc1\"", "source_datacenter must name another datacenter")]
    [InlineData("source_datacenter = \"dc3\"", "prefix must end with a slash")]
    [InlineData("source_datacenter = \"dc3\" prefix = \"b/\" destination_prefix = \"\"", "destination_prefix must end with a slash")]
    [InlineData("source_datacenter = \"dc3\" prefix = \"b/\" excludes = [\"c/\"]", "the exclude \"c/\" must start with the prefix")]
    [InlineData("source_datacenter = \"dc3\" prefix = \"b/\" destination_prefix = \"a/b/\"", "the destination \"a/b/\" overlaps \"a/\"")]
    public void Invalid_rule_is_rejected(string keys, string error) =>
        Assert.Contains($"kv_replication[1]: {error}", ConfigSetup.AssertRejected(Valid, $"kv_replication {{ {keys} }}"), StringComparison.Ordinal);
}
