using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;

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
          all others stay.

          All names and the Base64 of all values are checked first. The keys are then
          written one by one, so a failed write, as of a value that is too large, leaves
          the earlier ones in place.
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
        }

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

    private async Task<string?> ImportAsync(ConsulClient client, KvImportEntry entry, byte[] value, CommandContext context)
    {
        string key = FullKey(entry.Key);
        var query = new QueryText().AddIf(entry.Flags != 0, "flags", entry.Flags.ToString());
        Reply reply = await client.PutAsync(GetPath(key), query, new ByteArrayContent(value));
        if (reply.Error is not null) return $"Error! Failed writing data for key {key}: {reply.Error}";
        context.Out.WriteLine($"Imported: {TerminalText.Escape(key)}");
        return null;
    }

    /// <summary>Joins the prefix and key with a single slash. The key is not otherwise normalized.</summary>
    private string FullKey(string key) =>
        _prefix.Value.Length == 0 ? key : $"{CleanKey(_prefix.Value).TrimEnd('/')}/{key.TrimStart('/')}";
}
