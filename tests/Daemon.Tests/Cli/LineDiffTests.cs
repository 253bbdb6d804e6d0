using Consul.Fast.Daemon.Cli.Kv;

namespace Consul.Fast.Daemon.Tests.Cli;

public sealed class LineDiffTests
{
    [Theory]
    [InlineData("a b c", "a b c", "")]
    [InlineData("a b c", "a x c", "-b|+x")]
    [InlineData("a b c d e", "a c d x e", "-b| c| d|+x")]
    [InlineData("a", "a a", "+a")]
    public void Only_the_differing_part_is_listed(string before, string after, string expected) =>
        Assert.Equal(expected, string.Join('|', LineDiff.Compare(before.Split(' '), after.Split(' '))));

    [Fact]
    public void Very_long_texts_are_reported_as_replaced()
    {
        string[] lines = [.. Enumerable.Repeat("same", 5000)];
        Assert.Equal(10_002, LineDiff.Compare(["a", .. lines], [.. lines, "b"]).Count);
    }
}
