using System.Text;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli.Kv;

/// <summary><c>consul kv put</c>: writes a key, optionally with check-and-set, or acquires or releases its lock.</summary>
internal sealed class KvPutCommand : KvCommand
{
    private readonly Flag<bool> _acquire;
    private readonly Flag<bool> _base64;
    private readonly Flag<bool> _cas;
    private readonly Flag<ulong> _flags;
    private readonly Flag<ulong> _modifyIndex;
    private readonly Flag<bool> _release;
    private readonly Flag<string> _session;
    private readonly Flag<string> _ttl;

    public KvPutCommand()
    {
        _acquire = Flags.Bool("acquire", "Also locks the key for -session. Writes nothing if the lock is not available.");
        _base64 = Flags.Bool("base64", "Decodes DATA from Base64 before storing it.");
        _cas = Flags.Bool("cas", "Writes only if the key is unchanged since -modify-index. With an index of 0, the key must be absent.");
        _flags = Flags.UInt("flags", "A number from 0 to 2^64-1 that is stored beside the value, for the application's own use.");
        _modifyIndex = Flags.UInt("modify-index", "The ModifyIndex that -cas expects, as \"kv get -detailed\" prints it.");
        _release = Flags.Bool("release", "Also unlocks the key. Writes nothing unless -session holds the lock.");
        _session = Flags.String("session", "The ID of an existing session, for -acquire or -release.");
        _ttl = Flags.String("ttl", "Delete the key after this duration, such as 30s, unless it is written again or refreshed.");
    }

    public override string Name => "kv put";

    public override string Synopsis => "Writes a key's value";

    protected override int FreeArguments => int.MaxValue;

    protected override string Usage => """
        Usage: consul-fast kv put [options] KEY [DATA]

          Creates KEY or overwrites its value. DATA is the value itself, @FILE, or - for
          standard input, and is stored byte for byte. Without DATA, the value is empty.
          Use at most one of -cas, -acquire and -release.
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (arguments.Length == 0) return context.Fail("Error! Missing KEY argument");
        if (arguments.Length > 2) return context.Fail($"Error! Too many arguments (expected 1 or 2, got {arguments.Length})");
        // Unlike for reads, a leading slash is not stripped from the key.
        string key = arguments[0];
        (byte[] data, string? error) = arguments.Length == 2 ? await KvData.ReadAsync(arguments[1], context) : ([], null);
        if (error is not null) return context.Fail("Error! " + error);
        if (_base64.Value && !JsonBase64.TryDecode(Encoding.UTF8.GetString(data), out data, out string wrong))
        {
            return context.Fail($"Error! Cannot base 64 decode data: {wrong}");
        }

        if (Conflict() is { } conflict) return context.Fail(conflict);
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        RpcResult<bool> supported = _ttl.Value.Length > 0 ? await SupportsTtlAsync(client) : true;
        if (supported.Error is { } failure) return context.Fail($"Error! Failed writing data: {failure}");
        if (!supported.Value) return context.Fail("Error! The agent does not support -ttl; upgrade it");
        Reply reply = key.StartsWith('/')
            ? Reply.Unreachable($"Invalid key. Key must not begin with a '/': {key}")
            : await client.PutAsync(GetPath(key), Query(), new ByteArrayContent(data));
        return Report(reply, key, context);
    }

    /// <summary>
    /// Returns an error for flags that would be ignored, so that a conditional write never silently becomes unconditional.
    /// </summary>
    private string? Conflict()
    {
        bool locking = _acquire.Value || _release.Value;
        if (locking && _session.Value.Length == 0) return "Error! Missing -session (required with -acquire and -release)";
        if (!locking && _session.Value.Length > 0) return "Error! Cannot specify -session without -acquire or -release!";
        if (_modifyIndex.Value != 0 && !_cas.Value) return "Error! Cannot specify -modify-index without -cas!";
        int kinds = (_cas.Value ? 1 : 0) + (_acquire.Value ? 1 : 0) + (_release.Value ? 1 : 0);
        return kinds > 1 ? "Error! Only one of -cas, -acquire and -release may be given" : null;
    }

    private QueryText Query()
    {
        var query = new QueryText().AddIf(_flags.Value != 0, "flags", _flags.Value.ToString());
        query.AddIf(_ttl.Value.Length > 0, "ttl", _ttl.Value);
        if (_cas.Value) return query.Add("cas", _modifyIndex.Value.ToString());
        if (_acquire.Value) return query.Add("acquire", _session.Value);
        return query.AddIf(_release.Value, "release", _session.Value);
    }

    private int Report(Reply reply, string key, CommandContext context)
    {
        if (_cas.Value)
        {
            if (reply.Error is not null) return context.Fail($"Error! Did not write to {key}: {reply.Error}");
            if (!reply.IsTrue && _modifyIndex.Value == 0)
            {
                return context.Fail($"Error! Did not write to {key}: CAS performed with index=0 and key already exists.");
            }

            if (!reply.IsTrue) return context.Fail($"Error! Did not write to {key}: CAS failed");
        }

        if (reply.Error is not null) return context.Fail($"Error! Failed writing data: {reply.Error}");
        bool locking = !_cas.Value && (_acquire.Value || _release.Value);
        if (locking && !reply.IsTrue) return context.Fail(_acquire.Value ? "Error! Did not acquire lock" : "Error! Did not release lock");
        context.Out.WriteLine(locking
            ? $"Success! Lock {(_acquire.Value ? "acquired" : "released")} on: {key}"
            : $"Success! Data written to: {key}");
        return ExitCode.Success;
    }
}
