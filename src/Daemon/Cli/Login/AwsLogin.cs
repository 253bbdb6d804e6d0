using System.Text;
using Consul.Fast.Daemon.AutoJoin;
using Consul.Fast.Daemon.AutoJoin.Providers;
using Consul.Fast.Daemon.Json.Trees;
using Consul.Fast.Daemon.Login.Aws;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Net;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Cli.Login;

/// <summary>Creates the bearer token for an <c>aws-iam</c> auth method. The token holds signatures, but no secret key.</summary>
internal sealed record AwsLogin
{
    public bool IncludesEntity { get; init; }

    /// <summary>Empty for the region's endpoint.</summary>
    public string StsEndpoint { get; init; } = "";

    /// <summary>Empty for the region of the environment or the profile.</summary>
    public string Region { get; init; } = "";

    public string ServerId { get; init; } = "";

    /// <summary>Null for the credentials that cloud auto-join would use.</summary>
    public AwsKeys? Keys { get; init; }

    /// <exception cref="DiscoveryException">There is no region, there are no credentials, or STS rejected them.</exception>
    public async Task<string> CreateTokenAsync(DiscoveryEnvironment environment, CancellationToken cancellation)
    {
        var lookup = new CloudLookup(
            JoinEntry.Parse("provider=aws")!, environment, new CredentialCache(environment.Time), new WorkQueue("aws-login"),
            NullLogger.Instance, cancellation);
        string region = await FindRegionAsync(lookup);
        string endpoint = StsEndpoint.Length > 0
            ? CloudLookup.ToBaseUrl("-aws-sts-endpoint", StsEndpoint) : AwsProvider.GetServiceUrl(lookup, "sts", region);
        AwsKeys keys = Keys ?? await new AwsCredentials(lookup, new AwsMetadata(lookup), region).FindAsync();
        var signer = new AwsSigner(keys, region, "sts");
        CloudRequest request = CreateRequest(endpoint, "GetCallerIdentity", ("Version", "2011-06-15"));
        if (IncludesEntity)
        {
            DataNode response = await lookup.FetchXmlAsync(signer.Sign(request, lookup.Now));
            RpcResult<AwsPrincipal> caller = AwsPrincipal.FromCaller(response["GetCallerIdentityResult"]);
            if (caller.Error is { } error) throw new DiscoveryException(error);
            SignedAwsRequest entity = SignEntityRequest(lookup, caller.Value, keys);
            request = request with { Headers = [.. request.Headers, .. AwsBearerToken.EncodeEntityRequest(entity)] };
        }

        return AwsBearerToken.Encode(Sign(signer, request, lookup.Now));
    }

    private async Task<string> FindRegionAsync(CloudLookup lookup)
    {
        string region = (Region.Length > 0 ? Region : null) ?? lookup.GetVariable("AWS_REGION") ?? lookup.GetVariable("AWS_DEFAULT_REGION")
            ?? (await AwsProfiles.LoadAsync(lookup)).GetSelected()?["region"]
            ?? throw new DiscoveryException("AWS region not found; set -aws-region or AWS_REGION");
        return AwsProvider.IsValidRegion(region)
            ? region : throw new DiscoveryException("the region is not valid; set -aws-region to a name such as us-east-1");
    }

    private SignedAwsRequest SignEntityRequest(CloudLookup lookup, AwsPrincipal caller, AwsKeys keys)
    {
        // IAM has one endpoint and one signing region in each partition.
        (string host, string region) = caller.Partition switch
        {
            "aws" => ("iam.amazonaws.com", "us-east-1"),
            "aws-us-gov" => ("iam.us-gov.amazonaws.com", "us-gov-west-1"),
            "aws-cn" => ("iam.cn-north-1.amazonaws.com.cn", "cn-north-1"),
            var other => throw new DiscoveryException($"-aws-include-entity is not supported in the AWS partition {other}"),
        };
        string endpoint = AwsProvider.GetServiceOverride(lookup, "iam") ?? $"https://{host}";
        CloudRequest request = CreateRequest(endpoint, $"Get{caller.Kind}", ($"{caller.Kind}Name", caller.Name), ("Version", "2010-05-08"));
        return Sign(new AwsSigner(keys, region, "iam"), request, lookup.Now);
    }

    private CloudRequest CreateRequest(string endpoint, string action, params (string Name, string? Value)[] fields) =>
        new CloudRequest(action, $"{endpoint}/").WithForm([("Action", action), .. fields])
            .WithHeader(AwsBearerToken.ServerIdHeader, ServerId);

    private static SignedAwsRequest Sign(AwsSigner signer, CloudRequest request, DateTimeOffset now) =>
        new(request.Method, request.Url, signer.Sign(request, now).Headers, Encoding.UTF8.GetString(request.Body));
}
