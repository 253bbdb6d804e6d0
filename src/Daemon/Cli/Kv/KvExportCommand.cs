using System.Buffers;
using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Json;

namespace Consul.Fast.Daemon.Cli.Kv;

/// <summary><c>consul kv export</c>: prints a KV tree in the JSON format that <c>kv import</c> reads.</summary>
internal sealed class KvExportCommand : KvCommand
{
    public override string Name => "kv export";

    public override string Synopsis => "Prints keys as JSON for kv import";

    protected override string Usage => """
        Usage: consul-fast kv export [KEY_OR_PREFIX]

          Prints a JSON array with the name, flags, Base64 value and any TTL of every key
          that starts with the argument, or of all keys. It omits locks, history, and
          keys that the token may not read. "kv import" reads this format.

          The exit code is 1 if ACLs hide all keys.
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (TooMany(arguments, 1) is { } problem) return context.Fail(problem);
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        string prefix = CleanKey(arguments.FirstOrDefault(""));
        Reply reply = await client.GetAsync(GetPath(prefix), new QueryText().Add("recurse").AddIf(Shared.Stale, "stale"));
        KvPair[]? pairs = [];
        if (reply.Status != 404 && !reply.TryRead(KvPair.ReadAll, out pairs, out string error))
        {
            return context.Fail($"Error querying Consul agent: {error}");
        }

        // A partial export is reported too, because it could be mistaken for a complete backup.
        if (pairs.Length == 0 || reply.IsFilteredByAcls) AclHint.Write(context, reply, "key:read");
        if (pairs.Length == 0 && await IsHiddenAsync(client, prefix, reply)) return context.Fail("Nothing was exported.");
        var json = new ArrayBufferWriter<byte>();
        Write(pairs, json);
        context.WriteJson(json.WrittenSpan);
        context.Out.WriteLine();
        return ExitCode.Success;
    }

    /// <summary>
    /// Returns whether an empty list is due to ACLs. The agent never reports that for the anonymous token, but it denies the read of a
    /// single key under the prefix. That read succeeds if the agent's default token has the permission.
    /// </summary>
    private async Task<bool> IsHiddenAsync(ConsulClient client, string prefix, Reply list) => list.IsFilteredByAcls
        || (list is { IsAnonymous: true, DeniesByDefault: true }
            && (await client.GetAsync(GetPath(prefix + "-"), new QueryText().AddIf(Shared.Stale, "stale"))).Status != 404);

    private static void Write(KvPair[] pairs, IBufferWriter<byte> output)
    {
        using var json = new Utf8JsonWriter(output, CliJson.Indented('\t', 1));
        json.WriteStartArray();
        foreach (KvPair pair in pairs)
            RecordJson.Write(json, new KvExportEntry(pair.Key, pair.Flags, Convert.ToBase64String(pair.Value), pair.Ttl));
        json.WriteEndArray();
    }
}
