using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Json.Trees;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.AutoJoin.Providers;

/// <summary>Finds the Compute Engine instances that have a network tag, a label, or both.</summary>
internal static class GceProvider
{
    private const string MetadataHost = "GCE_METADATA_HOST";
    private const string TokenAction = "requesting an access token";
    private const int ConcurrentZones = 8;

    /// <summary>A complete instance includes its metadata, such as startup scripts, which may be hundreds of kilobytes.</summary>
    private const string InstanceFields = "tags/items,labels,networkInterfaces/networkIP";

    public static string GetApiUrl(CloudLookup lookup) => lookup.GetEndpoint() ?? "https://compute.googleapis.com";

    public static string GetMetadataUrl(CloudLookup lookup) =>
        lookup.GetVariable(MetadataHost) is not { } host ? "http://metadata.google.internal"
        : !host.Contains('/', StringComparison.Ordinal) ? CloudLookup.ToBaseUrl(MetadataHost, $"http://{host}")
        : throw new DiscoveryException($"{MetadataHost} is not valid; write HOST[:PORT]");

    public static async Task<List<string>> DiscoverAsync(CloudLookup lookup)
    {
        (string? tag, string? label) = (lookup.GetSetting("tag_value"), lookup.GetSetting("label_key"));
        if (tag is null && label is null) throw new DiscoveryException("tag_value or label_key is required");
        if ((label is null) != (lookup.GetSetting("label_value") is null))
            throw new DiscoveryException("label_key and label_value must be set together");
        string api = GetApiUrl(lookup);
        string project = lookup.GetSetting("project_name") ?? await lookup
            .FetchTextAsync(CreateMetadataRequest(lookup, "reading the project", "project/project-id")).ConfigureAwait(false);
        string token = await GetTokenAsync(lookup).ConfigureAwait(false);
        string zonesUrl = $"{api}/compute/v1/projects/{Uri.EscapeDataString(project)}/zones";
        string? zoneFilter = lookup.GetSetting("zone_pattern") is { } pattern ? $"name eq {pattern}" : null;
        List<string> zones = await ListAsync("listing zones", zonesUrl, zoneFilter, "name", static zone => zone["name"].Text)
            .ConfigureAwait(false);
        try
        {
            return await ListInstancesAsync(CreateFilter(tag, label, lookup.Entry["label_value"])).ConfigureAwait(false);
        }
        catch (DiscoveryException ex) when (ex.Status == 400)
        {
            // Google does not document filters on network tags, and the API is known to reject some of them.
            return await ListInstancesAsync(filter: null).ConfigureAwait(false);
        }

        async Task<List<string>> ListInstancesAsync(string? filter)
        {
            List<string> addresses = [];
            foreach (string[] batch in zones.Chunk(ConcurrentZones))
            {
                List<string>[] found = await Task.WhenAll(batch.Select(zone => ListAsync(
                    "listing instances", $"{zonesUrl}/{Uri.EscapeDataString(zone)}/instances", filter, InstanceFields, GetAddressIfWanted)))
                    .ConfigureAwait(false);
                addresses.AddRange(found.SelectMany(static list => list));
            }

            return addresses;
        }

        Task<List<string>> ListAsync(string action, string url, string? filter, string fields, Func<DataNode, string> select) =>
            CloudLookup.ReadPagesAsync(
                cursor => lookup.FetchJsonAsync(new CloudRequest(action, url).WithBearer(token)
                    .WithQuery(("filter", filter), ("fields", $"nextPageToken,items({fields})"), ("pageToken", cursor))),
                static page => page["nextPageToken"].Text,
                page => page["items"].Items.Select(select));

        // The server's filter may be absent, and its ":" operator need not match a whole tag.
        string GetAddressIfWanted(DataNode instance) =>
            (tag is null || instance["tags"]["items"].Items.Any(item => item.Text == tag))
            && (label is null || instance["labels"][label].Text == lookup.Entry["label_value"])
                ? instance["networkInterfaces"].First["networkIP"].Text : "";
    }

    private static string CreateFilter(string? tag, string? label, string labelValue) => (tag, label) switch
    {
        (_, null) => $"tags.items:{GoText.Quote(tag!)}",
        (null, _) => $"labels.{label}={GoText.Quote(labelValue)}",
        _ => $"({CreateFilter(tag, null, "")}) AND ({CreateFilter(null, label, labelValue)})",
    };

    private static CloudRequest CreateMetadataRequest(CloudLookup lookup, string action, string path) =>
        new CloudRequest(action, $"{GetMetadataUrl(lookup)}/computeMetadata/v1/{path}") { IsMetadata = true }
            .WithHeader("Metadata-Flavor", "Google");

    private static Task<string> GetTokenAsync(CloudLookup lookup)
    {
        string? path = lookup.GetSetting("credentials_file", "GOOGLE_APPLICATION_CREDENTIALS");
        return lookup.GetAccessTokenAsync($"gce\n{path}", async () =>
            await ReadCredentialsAsync(lookup, path).ConfigureAwait(false) is { } file
                ? CreateTokenRequest(file, lookup.Now)
                : CreateMetadataRequest(lookup, TokenAction, "instance/service-accounts/default/token"));
    }

    /// <summary>Reads the named file, or else gcloud's file. Returns null if gcloud has none.</summary>
    private static async Task<string?> ReadCredentialsAsync(CloudLookup lookup, string? path)
    {
        const string Name = "the credentials file", Standard = "gcloud/application_default_credentials.json";
        if (path is not null) return await lookup.ReadFileAsync(Name, path).ConfigureAwait(false);
        path = lookup.GetVariable("APPDATA") is { } folder
            ? Path.Combine(folder, Standard) : await lookup.GetHomePathAsync($".config/{Standard}").ConfigureAwait(false);
        return await lookup.ReadOptionalFileAsync(Name, path).ConfigureAwait(false);
    }

    private static CloudRequest CreateTokenRequest(string file, DateTimeOffset now)
    {
        DataNode account = JsonTree.Parse(Encoding.UTF8.GetBytes(file))
            ?? throw new DiscoveryException("the credentials file is not a JSON object");
        if (account["type"].Text != "service_account") throw new DiscoveryException("the credentials file must have type service_account");
        string url = account["token_uri"].IsEmpty ? "https://oauth2.googleapis.com/token" : account["token_uri"].Text;
        _ = CloudLookup.ParseUrl("token_uri", url);
        byte[] header = JsonBytes.EncodeObject(json =>
        {
            json.WriteString("alg", "RS256");
            json.WriteString("typ", "JWT");
            if (!account["private_key_id"].IsEmpty) json.WriteString("kid", account["private_key_id"].Text);
        });
        byte[] claims = JsonBytes.EncodeObject(json =>
        {
            json.WriteString("iss", account["client_email"].Text);
            json.WriteString("aud", url);
            json.WriteString("scope", "https://www.googleapis.com/auth/compute");
            json.WriteNumber("iat", now.ToUnixTimeSeconds());
            json.WriteNumber("exp", now.AddHours(1).ToUnixTimeSeconds());
        });
        string content = $"{Base64Url.EncodeToString(header)}.{Base64Url.EncodeToString(claims)}";
        return new CloudRequest(TokenAction, url).WithForm(
            ("grant_type", "urn:ietf:params:oauth:grant-type:jwt-bearer"),
            ("assertion", $"{content}.{Base64Url.EncodeToString(Sign(content, account["private_key"].Text))}"));
    }

    private static byte[] Sign(string content, string privateKey)
    {
        using var key = RSA.Create();
        try
        {
            key.ImportFromPem(privateKey);
            return key.SignData(Encoding.ASCII.GetBytes(content), HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        }
        catch (Exception ex) when (ex is ArgumentException or CryptographicException)
        {
            throw new DiscoveryException("private_key in the credentials file is not an RSA private key");
        }
    }
}
