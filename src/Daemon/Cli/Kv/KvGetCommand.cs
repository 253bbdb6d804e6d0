using System.Text;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Cli.Kv;

/// <summary><c>consul kv get</c>: prints one value, or the entries or key names under a prefix.</summary>
internal sealed class KvGetCommand : KvCommand
{
    private readonly Flag<string> _at;
    private readonly Flag<bool> _base64;
    private readonly Flag<bool> _detailed;
    private readonly Flag<bool> _keys;
    private readonly Flag<bool> _recurse;
    private readonly Flag<string> _separator;

    public KvGetCommand()
    {
        _at = Flags.String("at", $"Read an earlier state, which a history rule must cover: {HistoryPosition.Forms}.");
        _base64 = Flags.Bool("base64", "Prints values in Base64, which suits binary data.");
        _detailed = Flags.Bool("detailed", "Also prints each key's indexes, flags and lock session.");
        _keys = Flags.Bool("keys",
            "Prints only the names under the prefix, each up to the next -separator. Add -recurse for the whole names.");
        _recurse = Flags.Bool("recurse", "Prints KEY:VALUE for every key that starts with the argument.");
        _separator = Flags.String("separator", "The text at which -keys cuts a name, so that a folder is one line.", "/");
    }

    public override string Name => "kv get";

    public override string Synopsis => "Prints a key's value, or the keys with a prefix";

    protected override string Usage => """
        Usage: consul-fast kv get [options] [KEY_OR_PREFIX]

          Prints the value of one key and a newline, and fails if the key is absent.
          With -keys or -recurse, the argument is an optional prefix, and an empty
          result is no error.
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (TooMany(arguments, 1) is { } problem) return context.Fail(problem);
        string key = CleanKey(arguments.FirstOrDefault(""));
        if (key.Length == 0 && !_recurse.Value && !_keys.Value) return context.Fail("Error! Missing KEY argument");
        if (_at.IsSet && _keys.Value) return context.Fail("Cannot specify both -at and -keys!");
        if (_at.IsSet && HistoryCommand.CheckPosition(_at) is { } invalid) return context.Fail(invalid);
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;

        var query = new QueryText().AddIf(Shared.Stale, "stale");
        if (_keys.Value) query.Add("keys").Add("separator", _recurse.Value && _separator.Value == "/" ? "" : _separator.Value);
        else if (_recurse.Value) query.Add("recurse");
        if (_at.IsSet) query.Add("at", HistoryCommand.FormatPosition(_at.Value));
        Reply reply = await client.GetAsync(_at.IsSet ? HistoryCommand.GetHistoryPath(key) : GetPath(key), query);
        if (_at.IsSet && HistoryCommand.GetError(reply) is { } error) return context.Fail(error);
        if (reply.Status == 404)
        {
            if (!_keys.Value && !_recurse.Value) return context.Fail($"Error! No key exists at: {key}");
            AclHint.Write(context, reply, "key:read");
            return ExitCode.Success;
        }

        return _keys.Value ? WriteNames(reply, context) : WritePairs(reply, key, context);
    }

    private static int WriteNames(Reply reply, CommandContext context)
    {
        if (!reply.TryRead(static root => root.Items().Select(static name => name.Text()).ToArray(), out string[]? names, out string error))
        {
            return context.Fail($"Error querying Consul agent: {error}");
        }

        context.RawOut.Write(Encoding.UTF8.GetBytes(string.Concat(names.Select(name => FormatKey(name, context) + "\n"))));
        if (names.Length == 0) AclHint.Write(context, reply, "key:read");
        return ExitCode.Success;
    }

    /// <summary>Escapes the key only on a terminal, because scripts pass key names on to other commands.</summary>
    private static string FormatKey(string key, CommandContext context) => context.IsOutputTerminal ? TerminalText.Escape(key) : key;

    private int WritePairs(Reply reply, string key, CommandContext context)
    {
        if (!reply.TryRead(KvPair.ReadAll, out KvPair[]? pairs, out string error))
        {
            return context.Fail($"Error querying Consul agent: {error}");
        }

        if (pairs.Length == 0 && !_recurse.Value) return context.Fail($"Error! No key exists at: {key}");
        WritePairs(pairs, context);
        return ExitCode.Success;
    }

    private void WritePairs(KvPair[] pairs, CommandContext context)
    {
        using var output = new MemoryStream();
        for (int i = 0; i < pairs.Length; i++)
        {
            KvPair pair = pairs[i];
            if (_detailed.Value) output.Write(Encoding.UTF8.GetBytes((i > 0 ? "\n" : "") + pair.DetailHead()));
            else if (_recurse.Value) output.Write(Encoding.UTF8.GetBytes(FormatKey(pair.Key, context) + ":"));
            output.Write(pair.Shown(_base64.Value));
            output.WriteByte((byte)'\n');
        }

        output.WriteTo(context.RawOut);
    }
}
