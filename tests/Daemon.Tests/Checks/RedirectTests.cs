using System.Text;
using Consul.Fast.Daemon.Outbound;

namespace Consul.Fast.Daemon.Tests.Checks;

public sealed class RedirectTests
{
    [Theory]
    [InlineData(301, "GET", "GET", false)]
    [InlineData(302, "HEAD", "HEAD", false)]
    [InlineData(301, "POST", "GET", false)]
    [InlineData(302, "PUT", "GET", false)]
    [InlineData(303, "POST", "GET", false)]
    [InlineData(307, "POST", "POST", true)]
    [InlineData(308, "PUT", "PUT", true)]
    public void Method_and_body_follow_the_code(int code, string method, string next, bool withBody)
    {
        ProbeRequest request = Follow(Request("http://a.test/x") with { Method = method, Body = "body"u8.ToArray() }, code, "/y");
        Assert.Equal((next, withBody ? "body" : ""), (request.Method, Encoding.UTF8.GetString(request.Body.Span)));
    }

    [Theory]
    [InlineData("http://a.test/x", "/y", true)]
    [InlineData("http://a.test/x", "http://A.test:80/y", true)]
    [InlineData("http://a.test/x", "http://b.a.test/y", true)]
    [InlineData("http://b.a.test/x", "http://a.test/y", false)]
    [InlineData("http://a.test/x", "http://ba.test/y", false)]
    [InlineData("http://a.test/x", "http://a.test:81/y", false)]
    [InlineData("https://a.test/x", "http://a.test/y", false)]
    public void Sensitive_headers_are_not_sent_to_other_hosts(string from, string location, bool retained)
    {
        ProbeRequest request = Follow(Request(from), 302, location);
        Assert.Equal(retained ? "secret" : "", request.Header("Authorization"));
        Assert.Equal(retained ? "a=b" : "", request.Header("cookie"));
        Assert.Equal("1", request.Header("X-Own"));
    }

    [Fact]
    public void Stripped_headers_stay_stripped_on_later_redirects()
    {
        ProbeRequest first = Request("http://a.test/x");
        ProbeRequest other = Follow(first, 302, "http://b.test/x");
        Assert.Equal("", Redirect.Next(first, other, 302, "/y", out _)!.Header("Authorization"));
        Assert.Equal("", Redirect.Next(first, other, 302, "http://a.test/", out _)!.Header("Authorization"));
    }

    [Theory]
    [InlineData("/y", "own.test")]
    [InlineData("http://a.test/y", "")]
    public void Host_header_is_preserved_only_for_relative_redirects(string location, string host) =>
        Assert.Equal(host, Follow(Request("http://a.test/x") with { HostHeader = "own.test" }, 302, location).HostHeader);

    [Theory]
    [InlineData("http://u:p@a.test/x", "/y", "http://a.test/x")]
    [InlineData("http://a.test/x?code=s", "/y", "http://a.test/x?code=s")]
    [InlineData("http://a.test/x?code=s", "http://b.test/y", "http://a.test/x")]
    [InlineData("https://a.test/x", "http://a.test/y", "")]
    public void Referer_omits_credentials_and_is_dropped_on_a_downgrade(string from, string location, string referer) =>
        Assert.Equal(referer, Follow(Request(from), 302, location).Header("Referer"));

    private static ProbeRequest Follow(ProbeRequest request, int code, string location)
    {
        ProbeRequest? next = Redirect.Next(request, request, code, location, out string error);
        Assert.True(next is not null, error);
        return next;
    }

    private static ProbeRequest Request(string url)
    {
        Assert.True(ProbeUrl.TryParse(url, out ProbeUrl parsed, out _));
        return new ProbeRequest("GET", parsed) { Headers = [new("Authorization", "secret"), new("Cookie", "a=b"), new("X-Own", "1")] };
    }
}
