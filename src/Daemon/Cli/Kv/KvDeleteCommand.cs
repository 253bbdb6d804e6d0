using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;

namespace Consul.Fast.Daemon.Cli.Kv;

/// <summary><c>consul kv delete</c>: deletes one key, optionally with check-and-set, or all keys under a prefix.</summary>
internal sealed class KvDeleteCommand : KvCommand
{
    private readonly Flag<bool> _cas;
    private readonly Flag<ulong> _modifyIndex;
    private readonly Flag<bool> _recurse;

    public KvDeleteCommand()
    {
        _cas = Flags.Bool("cas", "Deletes the key only if it is unchanged since -modify-index.");
        _modifyIndex = Flags.UInt("modify-index", "The ModifyIndex that -cas expects, as \"kv get -detailed\" prints it.");
        _recurse = Flags.Bool("recurse", "Deletes every key that starts with the argument.");
    }

    public override string Name => "kv delete";

    public override string Synopsis => "Deletes a key, or all keys with a prefix";

    protected override string Usage => """
        Usage: consul-fast kv delete [options] KEY_OR_PREFIX

          Deletes one key, and also succeeds if it is already absent. With -recurse, the
          argument is a prefix: "app" covers "app/port" and "apple", and an empty prefix
          covers every key.
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (TooMany(arguments, 1) is { } error) return context.Fail(error);
        string key = CleanKey(arguments.FirstOrDefault(""));
        if (Conflict(key) is { } conflict) return context.Fail(conflict);
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;

        var query = new QueryText().AddIf(_recurse.Value, "recurse").AddIf(_cas.Value, "cas", _modifyIndex.Value.ToString());
        Reply reply = await client.DeleteAsync(GetPath(key), query);
        string what = _recurse.Value ? "prefix" : "key";
        if (reply.Error is not null) return context.Fail($"Error! Did not delete {what} {key}: {reply.Error}");
        if (_cas.Value && !reply.IsTrue) return context.Fail($"Error! Did not delete key {key}: CAS failed");
        context.Out.WriteLine(_recurse.Value ? $"Success! Deleted keys with prefix: {key}" : $"Success! Deleted key: {key}");
        return ExitCode.Success;
    }

    private string? Conflict(string key)
    {
        if (key.Length == 0 && !_recurse.Value) return "Error! Missing KEY argument";
        if (_cas.Value && _modifyIndex.Value == 0)
        {
            return "Cannot delete a key that does not exist. Provide a -modify-index greater than than 0.";
        }

        if (_modifyIndex.Value != 0 && !_cas.Value) return "Cannot specify -modify-index without -cas!";
        return _cas.Value && _recurse.Value ? "Cannot specify both -cas and -recurse!" : null;
    }
}
