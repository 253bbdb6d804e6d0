using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Daemon.Cli.Kv;

/// <summary><c>consul kv import</c>: checks the output of <c>kv export</c>, and imports it one key at a time.</summary>
internal sealed class KvImportCommand : KvCommand
{
    private readonly Flag<string> _prefix;

    public KvImportCommand() => _prefix = Flags.String("prefix", "Puts the keys into this folder.");

    public override string Name => "kv import";

    public override string Synopsis => "Writes the keys that kv export printed";

    protected override string Usage => """
        Usage: consul-fast kv import [DATA]

          Writes the keys of a JSON array from "kv export". DATA is the JSON itself,
          @FILE, or - for standard input. Keys with the same names are overwritten, and
          all others stay. A key's TTL starts again. Consul has no TTLs, so a warning names
          each key that becomes permanent there.

          All names, TTLs and the Base64 of all values are checked first. The keys are
          then written one by one, so a failed write, as of a value that is too large,
          leaves the earlier ones in place.
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (arguments.Length == 0) return context.Fail("Error! Missing DATA argument");
        if (TooMany(arguments, 1) is { } problem) return context.Fail("Error! " + problem);
        if (arguments[0].Length == 0) return context.Fail("Error! Empty DATA argument");
        (ReadOnlyMemory<byte> data, string? unread) = await TextInput.ReadArgumentAsync(arguments[0], context);
        if (unread is not null) return context.Fail("Error! " + unread);
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        if (!KvImportEntry.TryReadAll(data, out List<KvImportEntry> entries, out string error))
        {
            return context.Fail($"Cannot unmarshal data: {error}");
        }

        byte[][] values = new byte[entries.Count][];
        for (int i = 0; i < values.Length; i++)
        {
            if (CheckKey(FullKey(entries[i].Key)) is { } invalid)
                return context.Fail($"Error! Entry {i + 1} {invalid}. Nothing was imported.");
            if (!JsonBase64.TryDecode(entries[i].Value, out values[i], out error))
                return context.Fail($"Error base 64 decoding value for key {entries[i].Key}: {error}\nNothing was imported.");
            if (entries[i].Ttl.Length > 0 && KvTtl.Parse(KvsOp.Set, entries[i].Ttl, out _) is { } invalidTtl)
                return context.Fail($"Error! Entry {i + 1}: {invalidTtl}. Nothing was imported.");
        }

        if (await WarnOfIgnoredTtlsAsync(client, entries, context) is { } unknown)
            return context.Fail($"Error! Failed checking whether the agent supports TTLs: {unknown}\nNothing was imported.");

        int done = 0;
        Task<string?> importing = ImportAllAsync();
        // If the output is a terminal, the per-key lines already show progress.
        string? failure = await (context.IsOutputTerminal
            ? importing : context.ShowAsync(importing, () => $"Importing: {done} of {entries.Count} keys"));
        return failure is null ? ExitCode.Success : context.Fail($"{failure}\nImported {done} of {entries.Count} keys.");

        async Task<string?> ImportAllAsync()
        {
            for (; done < entries.Count; done++)
            {
                if (await ImportAsync(client, entries[done], values[done], context) is { } rejection) return rejection;
            }

            return null;
        }
    }

    private static string? CheckKey(string key) => key.Length == 0 ? "has no key"
        : $"/{key}".Contains("//", StringComparison.Ordinal) || key.Split('/').Any(static part => part is "." or "..")
            ? $"has the key {GoText.Quote(key)}, which begins with \"/\" or has an empty, \".\" or \"..\" part" : null;

    /// <summary>Names the keys whose TTL the agent will ignore. Returns an error if that cannot be determined, otherwise null.</summary>
    private async Task<string?> WarnOfIgnoredTtlsAsync(ConsulClient client, List<KvImportEntry> entries, CommandContext context)
    {
        List<KvImportEntry> expiring = entries.FindAll(static entry => entry.Ttl.Length > 0);
        RpcResult<bool> supported = expiring.Count > 0 ? await SupportsTtlAsync(client) : true;
        if (supported.Error is not null || supported.Value) return supported.Error;
        foreach (KvImportEntry entry in expiring)
            context.Error.WriteLine($"Warning: the agent does not support TTLs, so {GoText.Quote(FullKey(entry.Key))} becomes permanent");
        return null;
    }

    private async Task<string?> ImportAsync(ConsulClient client, KvImportEntry entry, byte[] value, CommandContext context)
    {
        string key = FullKey(entry.Key);
        var query = new QueryText().AddIf(entry.Flags != 0, "flags", entry.Flags.ToString()).AddIf(entry.Ttl.Length > 0, "ttl", entry.Ttl);
        Reply reply = await client.PutAsync(GetPath(key), query, new ByteArrayContent(value));
        if (reply.Error is not null) return $"Error! Failed writing data for key {key}: {reply.Error}";
        context.Out.WriteLine($"Imported: {TerminalText.Escape(key)}");
        return null;
    }

    /// <summary>Joins the prefix and key with a single slash. The key is not otherwise normalized.</summary>
    private string FullKey(string key) =>
        _prefix.Value.Length == 0 ? key : $"{CleanKey(_prefix.Value).TrimEnd('/')}/{key.TrimStart('/')}";
}
