using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Tests.Text;

public sealed class GoPathTests
{
    [Theory]
    [InlineData("", "", "")]
    [InlineData("a", "b", "a/b")]
    [InlineData("a/", "/b/", "a/b")]
    [InlineData("a//./b", "", "a/b")]
    [InlineData("/a", ".lock", "/a/.lock")]
    [InlineData("a/b/..", "c", "a/c")]
    [InlineData("a", "..", ".")]
    [InlineData("a", "../..", "..")]
    [InlineData("..", "a", "../a")]
    [InlineData("/..", "a", "/a")]
    [InlineData("/", "", "/")]
    public void Parts_are_joined_and_cleaned(string first, string second, string expected) =>
        Assert.Equal(expected, GoPath.Join(first, second));
}
