using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>Checks, before the first write, that a benchmark is permitted and cannot displace the history of other keys.</summary>
internal static class BenchPreflight
{
    /// <summary>More than a history rule counts for a version of a test key, apart from the value and the prefix.</summary>
    private const int VersionBytes = 512;

    /// <param name="resources">The ACL resources that must be writable.</param>
    /// <exception cref="CallFailedException">A permission is missing.</exception>
    public static async Task CheckPermissionsAsync(BenchTarget target, BenchData data, string[] resources)
    {
        byte[] checks = JsonBytes.Encode(writer =>
        {
            writer.WriteStartArray();
            foreach (string resource in resources) WriteCheck(writer, resource, resource == "key" ? data.Folder : data.Name + "-");
            writer.WriteEndArray();
        });
        Reply reply = await target.SendAsync(HttpMethod.Post, "/v1/internal/acl/authorize", body: checks);
        // ACLs are disabled, or the agent lacks this route.
        if (reply.Status is 401 or 404 or 405) return;
        string[] denied = BenchTarget.Parse(reply, "check the token's permissions", static root =>
            root.Items().Where(static check => !check.Flag("Allow")).Select(static check => check.Text("Resource")).ToArray());
        if (denied.Length == 0) return;
        IEnumerable<string> rules = denied.Select(resource =>
            $"\n  {resource}_prefix {GoText.Quote((resource == "key" ? target.Flags.Prefix : "") + BenchData.NameStart)} "
            + "{ policy = \"write\" }");
        string permissions = string.Join(", ", denied.Select(static resource => resource + ":write"));
        throw new CallFailedException($"Permission denied: the token lacks {permissions}. Use one with these rules:{string.Concat(rules)}");
    }

    /// <summary>A workload that measures no key writes may run under a rule that has enough space left for its few keys.</summary>
    /// <exception cref="CallFailedException">The test keys could displace versions of other keys.</exception>
    public static async Task CheckHistoryAsync(BenchTarget target, BenchData data, bool writesKeys)
    {
        Reply reply = await target.GetAsync("/v1/operator/kv-history");
        if (HasNoHistory(reply)) return;
        string rule = "a history rule";
        if (reply.Status == 403)
        {
            // Reading a key's history needs no operator:read, and fails with 400 unless a rule covers the key.
            reply = await target.GetAsync("/v1/kv-history/" + QueryText.EscapePath(data.FirstKey));
            if (reply.Status == 400 || HasNoHistory(reply)) return;
            BenchTarget.Parse(reply, "check for a history rule", static _ => "");
        }
        else
        {
            string[] prefixes = BenchTarget.Parse(
                reply, "read the history rules", root => root.Items().Where(IsAtRisk).Select(static each => each.Text("Prefix")).ToArray());
            if (prefixes is not [string prefix, ..]) return;
            rule = $"the history rule for {(prefix.Length == 0 ? "all keys" : GoText.Quote(prefix))}";
        }

        throw new CallFailedException($"{rule} covers the test keys, whose writes could erase the previous versions of other keys. "
            + "Pass a -prefix that no rule covers, or accept that loss with -ignore-history");

        bool IsAtRisk(JsonElement candidate)
        {
            // The marker uses all its versions, and each of up to three other keys is written and deleted.
            ulong needed = ((candidate.Number("MaxVersions") + 8) * (ulong)(VersionBytes + (9 * target.Flags.Prefix.Length)))
                + (2 * (ulong)target.Flags.ValueSize);
            return data.Folder.StartsWith(candidate.Text("Prefix"), StringComparison.Ordinal)
                && (writesKeys || candidate.Number("Bytes") + needed > candidate.Number("MaxBytes"));
        }
    }

    /// <summary>Consul has neither the routes nor the RPCs.</summary>
    private static bool HasNoHistory(Reply reply) =>
        reply.Status == 404 || (reply.Error is { } error && (RpcErrors.IsUnknownMethod(error) || RpcErrors.IsStateLevel(error)));

    private static void WriteCheck(Utf8JsonWriter writer, string resource, string name)
    {
        writer.WriteStartObject();
        writer.WriteString("Resource", resource);
        writer.WriteString("Segment", name);
        writer.WriteString("Access", "write");
        writer.WriteEndObject();
    }
}
