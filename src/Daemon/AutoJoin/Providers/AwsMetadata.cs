using Consul.Fast.Daemon.Json.Trees;

namespace Consul.Fast.Daemon.AutoJoin.Providers;

/// <summary>Queries the metadata of the local EC2 instance (IMDS) or ECS task.</summary>
internal sealed class AwsMetadata(CloudLookup lookup)
{
    private const string RolePath = "/latest/meta-data/iam/security-credentials/";

    /// <summary>The IMDSv2 session token; null until it is requested, and empty if the service issues none.</summary>
    private string? _token;

    public string BaseUrl => lookup.GetOverride("AWS_EC2_METADATA_SERVICE_ENDPOINT") ?? "http://169.254.169.254";

    public bool IsDisabled => "true".Equals(lookup.GetVariable("AWS_EC2_METADATA_DISABLED"), StringComparison.OrdinalIgnoreCase);

    public async Task<string> GetRegionAsync()
    {
        if (lookup.GetOverride("ECS_CONTAINER_METADATA_URI_V4") is { } container)
        {
            var taskRequest = new CloudRequest("reading the task's region", $"{container}/task") { IsMetadata = true };
            DataNode task = await lookup.FetchJsonAsync(taskRequest).ConfigureAwait(false);
            return task["TaskARN"].Text.Split(':') is [_, _, _, var region, ..] ? region : "";
        }

        if (IsDisabled) throw new DiscoveryException("region is required, because AWS_EC2_METADATA_DISABLED is set");
        CloudRequest request = await CreateRequestAsync("reading the instance's region", "/latest/dynamic/instance-identity/document")
            .ConfigureAwait(false);
        return (await lookup.FetchJsonAsync(request).ConfigureAwait(false))["region"].Text;
    }

    public async Task<DataNode> GetRoleCredentialsAsync()
    {
        CloudRequest request = await CreateRequestAsync("reading the instance role", RolePath).ConfigureAwait(false);
        string role = (await lookup.FetchTextAsync(request).ConfigureAwait(false)).Split('\n')[0].Trim();
        if (role.Length == 0) throw new DiscoveryException("the instance has no role");
        return await lookup.FetchJsonAsync(request with { Url = request.Url + role }).ConfigureAwait(false);
    }

    private async Task<CloudRequest> CreateRequestAsync(string action, string path)
    {
        _token ??= await RequestTokenAsync(action).ConfigureAwait(false);
        return CreateRequest(action, path).WithHeader("X-aws-ec2-metadata-token", _token);
    }

    private CloudRequest CreateRequest(string action, string path) =>
        new(action, BaseUrl + path) { IsMetadata = true, Timeout = lookup.Environment.Ec2MetadataTimeout };

    private async Task<string> RequestTokenAsync(string action)
    {
        CloudRequest request = CreateRequest(action, "/latest/api/token") with { Method = "PUT" };
        try
        {
            return await lookup.FetchTextAsync(request.WithHeader("X-aws-ec2-metadata-token-ttl-seconds", "21600")).ConfigureAwait(false);
        }
        catch (DiscoveryException ex) when (ex.IsTimeout || ex.Status is 403 or 404 or 405)
        {
            // IMDSv1 needs no token. The request times out in a container that is beyond the hop limit of the response.
            return "";
        }
    }
}
