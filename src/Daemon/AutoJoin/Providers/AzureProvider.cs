using Consul.Fast.Daemon.Json.Trees;
using Consul.Fast.Daemon.Outbound;

namespace Consul.Fast.Daemon.AutoJoin.Providers;

/// <summary>Finds the Azure network interfaces that have a tag or belong to a scale set.</summary>
internal static class AzureProvider
{
    private const string Management = "https://management.azure.com";
    private const string FederatedTokenFile = "AZURE_FEDERATED_TOKEN_FILE";
    private const string TokenAction = "requesting an access token";

    /// <summary>Variables that select an identity in Azure's SDK, which the managed identity must not replace.</summary>
    private static readonly string[] s_unsupportedVariables = ["AZURE_CLIENT_CERTIFICATE_PATH", "AZURE_USERNAME"];

    public static string GetApiUrl(CloudLookup lookup) => lookup.GetEndpoint() ?? Management;

    public static string GetLoginUrl(CloudLookup lookup) =>
        lookup.GetOverride("AZURE_AUTHORITY_HOST") ?? "https://login.microsoftonline.com";

    public static string GetMetadataUrl(CloudLookup lookup) =>
        lookup.GetOverride("AZURE_POD_IDENTITY_AUTHORITY_HOST") ?? "http://169.254.169.254";

    public static async Task<List<string>> DiscoverAsync(CloudLookup lookup)
    {
        string subscription = lookup.GetRequired("subscription_id", "ARM_SUBSCRIPTION_ID", "AZURE_SUBSCRIPTION_ID");
        (string? tagName, string? tagValue) = (lookup.GetSetting("tag_name"), lookup.GetSetting("tag_value"));
        string path = (tagName, tagValue, lookup.GetSetting("resource_group"), lookup.GetSetting("vm_scale_set")) switch
        {
            (not null, not null, null, null) => "providers/Microsoft.Network/networkInterfaces?api-version=2018-10-01",
            (null, null, { } group, { } set) => $"resourceGroups/{Uri.EscapeDataString(group)}/providers/microsoft.Compute/"
                + $"virtualMachineScaleSets/{Uri.EscapeDataString(set)}/networkInterfaces?api-version=2017-03-30",
            _ => throw new DiscoveryException("set either tag_name and tag_value, or resource_group and vm_scale_set"),
        };
        string first = $"{GetApiUrl(lookup)}/subscriptions/{Uri.EscapeDataString(subscription)}/{path}";
        string token = await GetTokenAsync(lookup).ConfigureAwait(false);
        return await CloudLookup.ReadPagesAsync(
            link => lookup.FetchJsonAsync(new CloudRequest("listing network interfaces", link ?? first).WithBearer(token)),
            page => GetNextLink(page, first),
            page => from nic in page["value"].Items
                    where tagName is null || nic["tags"][tagName].Text == tagValue
                    from configuration in nic["properties"]["ipConfigurations"].Items
                    select configuration["properties"]["privateIPAddress"].Text).ConfigureAwait(false);
    }

    /// <summary>Rejects a link to another origin, which would receive the access token.</summary>
    private static string GetNextLink(DataNode page, string first)
    {
        string link = page["nextLink"].Text.Replace(" ", "%20", StringComparison.Ordinal);
        if (link.Length == 0) return link;
        ProbeUrl origin = CloudLookup.ParseUrl("endpoint", first), next = CloudLookup.ParseUrl("nextLink", link);
        bool isSameOrigin = next.Scheme == origin.Scheme && next.Port == origin.Port
            && next.HostName.Equals(origin.HostName, StringComparison.OrdinalIgnoreCase);
        return isSameOrigin ? link : throw new DiscoveryException("nextLink points to another server");
    }

    private static Task<string> GetTokenAsync(CloudLookup lookup)
    {
        string? client = lookup.GetSetting("client_id", "ARM_CLIENT_ID", "AZURE_CLIENT_ID");
        string? secret = lookup.GetSetting("secret_access_key", "ARM_CLIENT_SECRET", "AZURE_CLIENT_SECRET");
        string? tokenFile = secret is null ? lookup.GetVariable(FederatedTokenFile) : null;
        if (secret is null && tokenFile is null)
        {
            if (Array.Find(s_unsupportedVariables, name => lookup.GetVariable(name) is not null) is { } variable)
                throw new DiscoveryException($"{variable} is not supported; set a client secret, or unset it to use the managed identity");
            CloudRequest request = new CloudRequest(TokenAction, $"{GetMetadataUrl(lookup)}/metadata/identity/oauth2/token")
                .WithQuery(("api-version", "2018-02-01"), ("resource", $"{Management}/"), ("client_id", client))
                .WithHeader("Metadata", "true");
            return lookup.GetAccessTokenAsync($"azure\n{client}", () => Task.FromResult(request with { IsMetadata = true }));
        }

        string tenant = lookup.GetRequired("tenant_id", "ARM_TENANT_ID", "AZURE_TENANT_ID");
        if (client is null) throw new DiscoveryException("client_id is required");
        return lookup.GetAccessTokenAsync($"azure\n{client}\n{tenant}\n{secret}", async () =>
        {
            string? assertion = tokenFile is null ? null : await lookup.ReadTokenAsync(FederatedTokenFile, tokenFile).ConfigureAwait(false);
            return new CloudRequest(TokenAction, $"{GetLoginUrl(lookup)}/{Uri.EscapeDataString(tenant)}/oauth2/v2.0/token").WithForm(
                ("grant_type", "client_credentials"), ("client_id", client), ("scope", $"{Management}/.default"),
                ("client_secret", secret), ("client_assertion", assertion),
                ("client_assertion_type", assertion is null ? null : "urn:ietf:params:oauth:client-assertion-type:jwt-bearer"));
        });
    }
}
