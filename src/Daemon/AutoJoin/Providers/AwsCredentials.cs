using System.Net;
using Consul.Fast.Daemon.Json.Trees;
using Consul.Fast.Daemon.Outbound;
using Consul.Fast.Net.Names;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.AutoJoin.Providers;

/// <summary>
/// Finds AWS credentials in the order of AWS's SDKs. The first configured source is used. If that source is incomplete, unsupported or
/// fails, the lookup fails: the next source would be another identity, possibly in another account.
/// </summary>
internal sealed class AwsCredentials(CloudLookup lookup, AwsMetadata metadata, string region)
{
    private const string WebTokenFile = "AWS_WEB_IDENTITY_TOKEN_FILE";
    private const string RelativeUri = "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI";
    private const string FullUri = "AWS_CONTAINER_CREDENTIALS_FULL_URI";
    private const string ContainerTokenFile = "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE";

    /// <summary>The addresses of the ECS agent and the EKS Pod Identity agent.</summary>
    private static readonly string[] s_containerAgents = ["169.254.170.2", "169.254.170.23", "fd00:ec2::23"];

    /// <summary>The settings of a profile that provide the credentials for its <c>role_arn</c>.</summary>
    private static readonly string[] s_roleSources = ["source_profile", "credential_source", "web_identity_token_file"];

    /// <summary>The settings of a profile that need an interactive login.</summary>
    private static readonly string[] s_loginSettings = ["sso_session", "sso_start_url", "sso_account_id", "sso_role_name", "login_session"];

    public async Task<AwsKeys> FindAsync()
    {
        AwsKeys? keys = AwsKeys.Read("the entry", name => lookup.GetSetting(name), "access_key_id", "secret_access_key", "session_token")
            ?? ReadEnvironmentKeys();
        if (keys is not null) return keys;
        string? role = lookup.GetVariable("AWS_ROLE_ARN");
        if (lookup.GetVariable(WebTokenFile) is { } file)
        {
            return await AssumeWebRoleAsync(
                role ?? throw new DiscoveryException($"{WebTokenFile} requires AWS_ROLE_ARN"), lookup.GetVariable("AWS_ROLE_SESSION_NAME"),
                WebTokenFile, file).ConfigureAwait(false);
        }

        AwsProfiles profiles = await AwsProfiles.LoadAsync(lookup).ConfigureAwait(false);
        if (profiles.GetSelected() is { } profile && await ResolveAsync(profiles, profile, []).ConfigureAwait(false) is { } configured)
            return configured;
        if (profiles.Problem is { } problem) throw new DiscoveryException(problem);
        if (role is not null) throw new DiscoveryException($"AWS_ROLE_ARN requires {WebTokenFile}");
        return await GetHostRoleAsync().ConfigureAwait(false);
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

    /// <summary>The SDKs also accept an older name for each of the two keys.</summary>
    private AwsKeys? ReadEnvironmentKeys() => AwsKeys.Read(
        "the environment",
        name => lookup.GetVariable(name) ?? name switch
        {
            "AWS_ACCESS_KEY_ID" => lookup.GetVariable("AWS_ACCESS_KEY"),
            "AWS_SECRET_ACCESS_KEY" => lookup.GetVariable("AWS_SECRET_KEY"),
            _ => null,
        },
        "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN");

    /// <summary>Returns the credentials of a profile, or null if it has only other settings, such as a region.</summary>
    /// <param name="dependents">The profiles whose <c>source_profile</c> settings led to this profile.</param>
    private async Task<AwsKeys?> ResolveAsync(AwsProfiles profiles, AwsProfile profile, AwsProfile[] dependents)
    {
        // The keys of a source profile end the chain, even if that profile has a role too.
        if (dependents.Length > 0 && profile.ReadKeys() is { } keys) return keys;
        if (dependents.Contains(profile)) throw profile.Invalid("source_profile forms a cycle");
        string[] sources = Array.FindAll(s_roleSources, name => profile[name] is not null);
        if (profile["role_arn"] is not { } role)
        {
            return await GetDirectKeysAsync(profile).ConfigureAwait(false)
                ?? (sources is [var source, ..] ? throw profile.Invalid($"{source} requires role_arn") : null);
        }

        if (sources.Length > 1) throw profile.Invalid($"{sources[0]} and {sources[1]} cannot be combined");
        if (profile["mfa_serial"] is not null) throw profile.Invalid("mfa_serial is not supported, because the agent cannot enter a code");
        string? session = profile["role_session_name"];
        if (profile["web_identity_token_file"] is { } file)
            return await AssumeWebRoleAsync(role, session, "web_identity_token_file", file).ConfigureAwait(false);
        return await GetTemporaryAsync("STS", $"{region}\n{profile.Identity}", async () => await CallStsAsync(
            "AssumeRole", role, session, await GetSourceKeysAsync(profiles, profile, dependents).ConfigureAwait(false),
            ("ExternalId", profile["external_id"]), ("DurationSeconds", profile["duration_seconds"])).ConfigureAwait(false))
            .ConfigureAwait(false);
    }

    /// <summary>Returns the credentials with which a profile assumes its role.</summary>
    private async Task<AwsKeys> GetSourceKeysAsync(AwsProfiles profiles, AwsProfile profile, AwsProfile[] dependents)
    {
        if (profile["source_profile"] is { } name)
        {
            AwsProfile source = profiles.Find(name) ?? throw profile.Invalid($"source_profile {name} is not defined");
            Task<AwsKeys?> keys = source == profile ? GetDirectKeysAsync(source) : ResolveAsync(profiles, source, [.. dependents, profile]);
            return await keys.ConfigureAwait(false) ?? throw profile.Invalid($"source_profile {name} has no credentials");
        }

        return profile["credential_source"] switch
        {
            null => await GetDirectKeysAsync(profile).ConfigureAwait(false) ?? await GetHostRoleAsync().ConfigureAwait(false),
            "Environment" => ReadEnvironmentKeys() ?? throw Unavailable("AWS_ACCESS_KEY_ID is not set"),
            "EcsContainer" => await GetContainerRoleAsync(GetContainerUrl(lookup) ?? throw Unavailable($"{RelativeUri} is not set"))
                .ConfigureAwait(false),
            "Ec2InstanceMetadata" when metadata.IsDisabled => throw Unavailable("AWS_EC2_METADATA_DISABLED is set"),
            "Ec2InstanceMetadata" => await GetInstanceRoleAsync().ConfigureAwait(false),
            _ => throw profile.Invalid("credential_source must be Environment, EcsContainer or Ec2InstanceMetadata"),
        };

        DiscoveryException Unavailable(string reason) => profile.Invalid($"credential_source is not available, because {reason}");
    }

    /// <summary>Returns the credentials that a profile has apart from its role, or null if it has none.</summary>
    private async Task<AwsKeys?> GetDirectKeysAsync(AwsProfile profile)
    {
        if (profile.ReadKeys() is { } keys) return keys;
        if (profile["credential_process"] is { } command)
            return await GetTemporaryAsync("credential_process", command, () => RunProcessAsync(command)).ConfigureAwait(false);
        return Array.Find(s_loginSettings, name => profile[name] is not null) is { } setting
            ? throw profile.Invalid($"{setting} is not supported; use keys, a role or credential_process") : null;
    }

    private Task<AwsKeys> GetHostRoleAsync() =>
        GetContainerUrl(lookup) is { } url ? GetContainerRoleAsync(url)
        : metadata.IsDisabled ? throw new DiscoveryException("no credentials are configured, and AWS_EC2_METADATA_DISABLED is set")
        : GetInstanceRoleAsync();

    private Task<AwsKeys> GetInstanceRoleAsync() =>
        GetTemporaryAsync("the instance metadata service", "", metadata.GetRoleCredentialsAsync);

    private Task<AwsKeys> GetContainerRoleAsync(string url) => GetTemporaryAsync("the container agent", "", async () =>
    {
        string token = lookup.GetVariable(ContainerTokenFile) is { } file
            ? await lookup.ReadTokenAsync(ContainerTokenFile, file).ConfigureAwait(false)
            : lookup.GetVariable("AWS_CONTAINER_AUTHORIZATION_TOKEN") ?? "";
        var request = new CloudRequest("reading the container's credentials", url) { IsMetadata = true };
        return await lookup.FetchJsonAsync(request.WithHeader("Authorization", token)).ConfigureAwait(false);
    });

    /// <param name="setting">The source of <paramref name="tokenFile"/>, for errors.</param>
    private Task<AwsKeys> AssumeWebRoleAsync(string role, string? session, string setting, string tokenFile) =>
        GetTemporaryAsync("STS", $"{region}\n{role}\n{tokenFile}", async () => await CallStsAsync(
            "AssumeRoleWithWebIdentity", role, session, keys: null,
            ("WebIdentityToken", await lookup.ReadTokenAsync(setting, tokenFile).ConfigureAwait(false))).ConfigureAwait(false));

    /// <param name="keys">The keys to sign the request with; null for an unsigned request.</param>
    private async Task<DataNode> CallStsAsync(
        string action, string role, string? session, AwsKeys? keys, params (string Name, string? Value)[] fields)
    {
        CloudRequest request = new CloudRequest(action, $"{AwsProvider.GetServiceUrl(lookup, "sts", region)}/").WithForm(
            [("Action", action), ("Version", "2011-06-15"), ("RoleArn", role), ("RoleSessionName", session ?? "consul"), .. fields]);
        if (keys is not null) request = new AwsSigner(keys, region, "sts").Sign(request, lookup.Now);
        return (await lookup.FetchXmlAsync(request).ConfigureAwait(false))[$"{action}Result"]["Credentials"];
    }

    private async Task<DataNode> RunProcessAsync(string command)
    {
        var program = new CloudProgram(
            "credential_process", new ProcessLaunch(PlatformShell.Command(command)),
            [.. command.Split(' ').Skip(1).Select(static word => word.Trim('"', '\''))]);
        DataNode output = await program.ReadJsonAsync(lookup).ConfigureAwait(false);
        return output["Version"].Text == "1" ? output : throw new DiscoveryException("credential_process must return Version 1");
    }

    /// <param name="identity">Distinguishes the credentials from others of the same source.</param>
    private async Task<AwsKeys> GetTemporaryAsync(string source, string identity, Func<Task<DataNode>> fetch)
    {
        DataNode response = await lookup.Credentials.GetAsync($"aws\n{source}\n{identity}", fetch, GetExpiry).ConfigureAwait(false);
        return AwsKeys.FromResponse(response) ?? throw new DiscoveryException($"{source} returned no credentials");

        static DateTimeOffset GetExpiry(DataNode fetched) =>
            AwsKeys.FromResponse(fetched) is null ? DateTimeOffset.MinValue : CredentialCache.ParseExpiry(fetched["Expiration"].Text);
    }
}
