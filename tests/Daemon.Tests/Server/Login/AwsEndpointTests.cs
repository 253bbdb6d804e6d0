using Consul.Fast.Daemon.Login.Aws;
using Consul.Fast.Daemon.Outbound;

namespace Consul.Fast.Daemon.Tests.Server.Login;

/// <summary>Tests only the choice of a URL. Nothing is sent.</summary>
public sealed class AwsEndpointTests
{
    [Theory]
    [InlineData("sts", "https://sts.amazonaws.com/")]
    [InlineData("sts", "https://sts.ap-southeast-2.amazonaws.com/")]
    [InlineData("sts", "https://sts-fips.us-gov-west-1.amazonaws.com/")]
    [InlineData("iam", "https://iam.amazonaws.com/")]
    [InlineData("iam", "https://iam.us-gov.amazonaws.com/")]
    public void Public_endpoints_are_the_default(string service, string url) => Assert.Equal(url, Resolve(service, "", url));

    [Theory]
    [InlineData("http://sts.amazonaws.com/")]
    [InlineData("https://sts.amazonaws.com:8443/")]
    [InlineData("https://iam.amazonaws.com/")]
    [InlineData("https://sts.s3.amazonaws.com/")]
    [InlineData("https://sts.s3-us-west-2.amazonaws.com/")]
    [InlineData("https://sts.s3-external-1.amazonaws.com/")]
    [InlineData("https://sts.s3.us-west-2.amazonaws.com/")]
    [InlineData("https://sts.amazonaws.com.example/")]
    [InlineData("https://127.0.0.1/")]
    public void Other_hosts_need_a_configured_endpoint(string url) =>
        Assert.StartsWith("invalid STS hostname", Resolve("sts", "", url), StringComparison.Ordinal);

    [Theory]
    [InlineData("https://sts.example", "https://sts.amazonaws.com", "https://sts.example/")]
    [InlineData("http://sts.example:81/aws/", "https://other.example/", "http://sts.example:81/aws/")]
    [InlineData("http://sts.example/aws", "http://sts.example/aws/", "http://sts.example/aws/")]
    [InlineData("https://sts.example", "https://sts.example/other", "the STS URL must not have the path \"/other\"")]
    [InlineData("", "https://sts.amazonaws.com/?Action=AssumeRole", "the STS URL must be an HTTP or HTTPS URL without credentials or a query")]
    [InlineData("", "https://a:b@sts.amazonaws.com/", "the STS URL must be an HTTP or HTTPS URL without credentials or a query")]
    public void A_login_chooses_no_part_of_the_URL(string configured, string url, string expected) =>
        Assert.Equal(expected, Resolve("sts", configured, url));

    private static string Resolve(string service, string configured, string url)
    {
        Assert.True(ProbeUrl.TryParse(url, out ProbeUrl signed, out _));
        RpcResult<ProbeUrl> target = new AwsEndpoint(service, configured).Resolve(signed);
        return target.Error ?? target.Value.ToString();
    }
}
