using Consul.Fast.Gossip.Node;
using Consul.Fast.Gossip.Wire;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Gossip.Tests.Node;

/// <summary>Tests the <c>rc_tm</c> tag, with which a member advertises its own reconnect timeout.</summary>
public sealed class ForgetTagTests
{
    [Theory]
    [InlineData("2h", 2)]
    [InlineData("0", 0)]
    [InlineData("soon", 0)]
    [InlineData(null, 0)]
    public void Policy_uses_the_tag_only_if_it_is_a_positive_duration(string? text, int hours)
    {
        List<KeyValuePair<string, string>> tags = [new("role", "node")];
        if (text is not null) tags.Add(new("rc_tm", text));
        Assert.True(TagCodec.TryEncode(tags, out byte[] meta));
        TimeSpan? expected = hours == 0 ? null : TimeSpan.FromHours(hours);
        Assert.Equal(expected, new PoolPolicy(null, NullLogger.Instance).ForgetAfter(meta));
    }
}
