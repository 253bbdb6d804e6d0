using System.Text;
using Consul.Fast.Consensus;
using Consul.Fast.Storage.Snapshots;

namespace Consul.Fast.Storage.Tests.Snapshots;

public sealed class SnapshotMetaJsonTests
{
    [Theory]
    [InlineData("{\"Peers\":\"Y\u00c0==\"}")]
    [InlineData("{\"Peers\":\"Y\\ud800==\"}")]
    public void Peers_that_are_not_text_are_rejected(string json) => Assert.Contains(
        "$.Peers", Assert.Throws<InvalidDataException>(() => Decode(json)).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("Size")]
    [InlineData("a.[b")]
    public void Deep_nesting_is_rejected(string field) =>
        Assert.Throws<InvalidDataException>(() => Decode($"{{\"{field}\":{new string('[', 100)}{new string(']', 100)}}}"));

    [Fact]
    public void Null_strings_are_empty()
    {
        SnapshotMeta meta = Decode("""{"Version":1,"ID":null,"Configuration":{"Servers":[{"ID":null,"Address":null}]}}""");
        Assert.Equal(("", new RaftServer(Suffrage.Voter, "", "")), (meta.Id, Assert.Single(meta.Configuration.Servers)));
    }

    private static SnapshotMeta Decode(string json) => SnapshotMetaJson.Decode(Encoding.Latin1.GetBytes(json));
}
