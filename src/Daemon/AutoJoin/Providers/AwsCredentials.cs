using System.Globalization;
using System.Net;
using Consul.Fast.Daemon.AutoJoin.Formats;
using Consul.Fast.Daemon.Outbound;
using Consul.Fast.Daemon.Pools;

namespace Consul.Fast.Daemon.AutoJoin.Providers;

/// <param name="SessionToken">Empty for long-term keys.</param>
internal sealed record AwsKeys(string Id, string Secret, string SessionToken)
{
    public override string ToString() => nameof(AwsKeys);
}

/// <summary>Finds AWS credentials. The first configured source is used, and its failure is not hidden by trying the next.</summary>
internal static class AwsCredentials
{
    private const string WebTokenFile = "AWS_WEB_IDENTITY_TOKEN_FILE";
    private const string RelativeUri = "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI";
    private const string FullUri = "AWS_CONTAINER_CREDENTIALS_FULL_URI";
    private const string ContainerTokenFile = "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE";

    /// <summary>The addresses of the ECS agent and the EKS Pod Identity agent.</summary>
    private static readonly string[] s_containerAgents = ["169.254.170.2", "169.254.170.23", "fd00:ec2::23"];

    public static async Task<AwsKeys> FindAsync(CloudLookup lookup, AwsMetadata metadata, string region)
    {
        AwsKeys? keys = Combine(lookup.Entry["access_key_id"], lookup.Entry["secret_access_key"], lookup.Entry["session_token"])
            ?? Combine(
                lookup.GetVariable("AWS_ACCESS_KEY_ID"), lookup.GetVariable("AWS_SECRET_ACCESS_KEY"),
                lookup.GetVariable("AWS_SESSION_TOKEN"));
        if (keys is not null) return keys;
        if (lookup.GetVariable(WebTokenFile) is { } file)
            return await GetTemporaryAsync(lookup, $"STS in {region}", () => AssumeRoleAsync(lookup, file, region)).ConfigureAwait(false);
        if (await ReadProfileAsync(lookup).ConfigureAwait(false) is { } profile) return profile;
        if (GetContainerUrl(lookup) is { } url)
            return await GetTemporaryAsync(lookup, "the container agent", () => QueryContainerAsync(lookup, url)).ConfigureAwait(false);
        if (metadata.IsDisabled) throw new DiscoveryException("no credentials are configured, and AWS_EC2_METADATA_DISABLED is set");
        return await GetTemporaryAsync(lookup, "the instance metadata service", metadata.GetRoleCredentialsAsync).ConfigureAwait(false);
    }

    /// <summary>Returns the URL of the container's credentials, or null outside a container that has a role.</summary>
    public static string? GetContainerUrl(CloudLookup lookup)
    {
        if (lookup.GetVariable(RelativeUri) is { } path)
            return path[0] == '/' ? $"http://{s_containerAgents[0]}{path}" : throw new DiscoveryException($"{RelativeUri} is not a path");
        if (lookup.GetVariable(FullUri) is not { } text) return null;
        ProbeUrl url = CloudLookup.ParseUrl(FullUri, text);
        bool isLocal = url.HostName == "localhost" || (HostPort.TryParseIp(url.HostName, out IPAddress address)
            && (IPAddress.IsLoopback(address) || s_containerAgents.Contains(address.ToString())));
        return isLocal || url.Scheme == "https"
            ? text : throw new DiscoveryException($"{FullUri} must use https, unless it names a loopback address or the container agent");
    }

    private static AwsKeys? Combine(string? id, string? secret, string? token) =>
        string.IsNullOrEmpty(id) || string.IsNullOrEmpty(secret) ? null : new AwsKeys(id, secret, token ?? "");

    private static async Task<AwsKeys> GetTemporaryAsync(CloudLookup lookup, string source, Func<Task<DataNode>> fetch)
    {
        DataNode response = await lookup.Credentials.GetAsync($"aws\n{source}", fetch, GetExpiry).ConfigureAwait(false);
        return ReadKeys(response) ?? throw new DiscoveryException($"{source} returned no credentials");
    }

    private static AwsKeys? ReadKeys(DataNode response) => Combine(
        response["AccessKeyId"].Text, response["SecretAccessKey"].Text,
        response[response["Token"].IsEmpty ? "SessionToken" : "Token"].Text);

    /// <summary>A response without keys or without an expiry counts as expired, so it is not reused.</summary>
    private static DateTimeOffset GetExpiry(DataNode response) => ReadKeys(response) is not null && DateTimeOffset.TryParse(
        response["Expiration"].Text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out DateTimeOffset expiry)
        ? expiry : DateTimeOffset.MinValue;

    private static async Task<DataNode> AssumeRoleAsync(CloudLookup lookup, string tokenFile, string region)
    {
        const string Action = "AssumeRoleWithWebIdentity";
        string role = lookup.GetVariable("AWS_ROLE_ARN") ?? throw new DiscoveryException($"{WebTokenFile} requires AWS_ROLE_ARN");
        string token = await lookup.ReadTokenAsync(WebTokenFile, tokenFile).ConfigureAwait(false);
        CloudRequest request = new CloudRequest(Action, $"{AwsProvider.GetServiceUrl(lookup, "sts", region)}/").WithForm(
            ("Action", Action), ("Version", "2011-06-15"), ("RoleArn", role),
            ("RoleSessionName", lookup.GetVariable("AWS_ROLE_SESSION_NAME") ?? "consul"), ("WebIdentityToken", token));
        return (await lookup.FetchXmlAsync(request).ConfigureAwait(false))[$"{Action}Result"]["Credentials"];
    }

    private static async Task<DataNode> QueryContainerAsync(CloudLookup lookup, string url)
    {
        string token = lookup.GetVariable(ContainerTokenFile) is { } file
            ? await lookup.ReadTokenAsync(ContainerTokenFile, file).ConfigureAwait(false)
            : lookup.GetVariable("AWS_CONTAINER_AUTHORIZATION_TOKEN") ?? "";
        var request = new CloudRequest("reading the container's credentials", url) { IsMetadata = true };
        return await lookup.FetchJsonAsync(request.WithHeader("Authorization", token)).ConfigureAwait(false);
    }

    private static async Task<AwsKeys?> ReadProfileAsync(CloudLookup lookup)
    {
        string? profile = lookup.GetVariable("AWS_PROFILE");
        string? path = lookup.GetVariable("AWS_SHARED_CREDENTIALS_FILE") ?? lookup.GetHomePath(".aws/credentials");
        string text = await lookup.FileExistsAsync(path).ConfigureAwait(false)
            ? await lookup.ReadFileAsync("the shared credentials file", path!).ConfigureAwait(false) : "";
        var values = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        bool isWanted = false;
        foreach (string line in text.Split('\n', StringSplitOptions.TrimEntries))
        {
            if (line is ['[', ..]) isWanted = line[1..].Split(']')[0].Trim() == (profile ?? "default");
            else if (isWanted && line.Split('=', 2, StringSplitOptions.TrimEntries) is [var key, var value]) values[key] = value.Trim('"');
        }

        AwsKeys? keys = Combine(
            values.GetValueOrDefault("aws_access_key_id"), values.GetValueOrDefault("aws_secret_access_key"),
            values.GetValueOrDefault("aws_session_token"));
        return keys is not null || profile is null or "default" ? keys : throw new DiscoveryException(
            $"the shared credentials file has no keys for profile {profile}; SSO and role profiles are not supported");
    }
}
