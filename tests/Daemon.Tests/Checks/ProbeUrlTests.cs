using Consul.Fast.Daemon.Outbound;

namespace Consul.Fast.Daemon.Tests.Checks;

public sealed class ProbeUrlTests
{
    [Theory]
    [InlineData("http://a.test", "a.test", 80, "/")]
    [InlineData("HTTPS://A.test:/x", "A.test", 443, "/x")]
    [InlineData("http://a_b:8080?x", "a_b", 8080, "/?x")]
    [InlineData("http://[::1]:8080/x", "::1", 8080, "/x")]
    [InlineData("http://127.1/x", "127.1", 80, "/x")]
    [InlineData("http://u:p@a.test/x", "a.test", 80, "/x")]
    [InlineData("http://a/x/../y?q#z", "a", 80, "/x/../y?q")]
    [InlineData("http://a/%7Ea%2Fb", "a", 80, "/%7Ea%2Fb")]
    [InlineData("http://a/a b/é", "a", 80, "/a%20b/%C3%A9")]
    [InlineData("http://a/x'y", "a", 80, "/x'y")]
    [InlineData("http://a/x'y\"%2f%ff", "a", 80, "/x%27y%22/%FF")]
    [InlineData("http://a/x?a=b c&d=é", "a", 80, "/x?a=b c&d=é")]
    public void Url_is_sent_as_written_and_escaped_only_where_required(string text, string host, int port, string target)
    {
        Assert.True(ProbeUrl.TryParse(text, out ProbeUrl url, out string error), error);
        Assert.Equal((host, port, target), (url.HostName, url.Port, url.Target));
    }

    [Theory]
    [InlineData("127.0.0.1:80/x", "first path segment in URL cannot contain colon")]
    [InlineData("://a", "missing protocol scheme")]
    [InlineData("http://[::1", "missing ']' in host")]
    [InlineData("http://a:x/", "invalid port \":x\" after host")]
    [InlineData("http://a b/", "invalid character \" \" in host name")]
    [InlineData("http://a/%zz", "invalid URL escape \"%zz\"")]
    [InlineData("http://a/%2", "invalid URL escape \"%2\"")]
    [InlineData("http://a%41/", "invalid URL escape \"%41\"")]
    [InlineData("http://u p@a/", "net/url: invalid userinfo")]
    [InlineData("http://a/\r\nX: y", "net/url: invalid control character in URL")]
    public void Bad_url_is_rejected_with_a_reason(string text, string reason)
    {
        Assert.False(ProbeUrl.TryParse(text, out _, out string error));
        Assert.StartsWith("parse \"", error, StringComparison.Ordinal);
        Assert.EndsWith(": " + reason, error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/x", "http://u:***@a.test:8080/x")]
    [InlineData("x", "http://u:***@a.test:8080/b/x")]
    [InlineData("../x/./y/..", "http://u:***@a.test:8080/x/")]
    [InlineData("../../../x", "http://u:***@a.test:8080/x")]
    [InlineData("?x", "http://u:***@a.test:8080/b/c?x")]
    [InlineData("#x", "http://u:***@a.test:8080/b/c?q")]
    [InlineData("//b.test/x", "http://b.test/x")]
    [InlineData("https://b.test/x/../y", "https://b.test/y")]
    [InlineData("/o k", "http://u:***@a.test:8080/o%20k")]
    public void Location_is_resolved_as_a_reference(string location, string expected)
    {
        Assert.True(ProbeUrl.TryParse("http://u:p@a.test:8080/b/c?q", out ProbeUrl url, out _));
        Assert.Equal(expected, url.Resolve(location, out string error)?.ToString() ?? error);
    }

    [Theory]
    [InlineData("http://us%20er:pa%3Ass@a/", "us er:pa:ss")]
    [InlineData("http://me@a/", "me:")]
    public void User_and_password_become_credentials(string text, string expected)
    {
        Assert.True(ProbeUrl.TryParse(text, out ProbeUrl url, out _));
        Assert.Equal("Basic " + Convert.ToBase64String(System.Text.Encoding.UTF8.GetBytes(expected)), url.Credentials);
    }
}
