using System.Text;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Checks.External;

/// <summary>
/// The lock that selects the agent that runs a group's checks. Its session has no health checks and no lock delay, so only its TTL decides
/// when another agent takes over. Not thread safe, except <see cref="CreateGuard"/> and <see cref="HasSession"/>.
/// </summary>
internal sealed class GroupLock(AgentConfig config, RpcServices services, Func<string> token)
{
    /// <summary>Followed by the group's name. A key exists only while it is locked.</summary>
    public const string KeyPrefix = "consul-fast/external-checks/";

    public static readonly TimeSpan Ttl = TimeSpan.FromSeconds(10);

    private readonly string _datacenter = config.Node.Datacenter;
    private readonly byte[] _key = Encoding.UTF8.GetBytes(KeyPrefix + config.ExternalChecks.Group);
    private volatile string _session = "";

    /// <summary>Whether this agent has a session, without which no write can succeed.</summary>
    public bool HasSession => _session.Length > 0;

    /// <summary>Returns the permission that a token lacks for holding the lock, or null.</summary>
    public string? FindMissingPermission(Authorizer permissions) =>
        !permissions.MayWriteKey(_key) ? $"key:write on {GoText.Quote(Encoding.UTF8.GetString(_key))}"
        : !permissions.MayWrite(AccessResource.Session, config.Node.Name) ? $"session:write on {GoText.Quote(config.Node.Name)}" : null;

    /// <summary>Acquires or renews the lock, and returns whether this agent holds it. Writes only if the holder or value changes.</summary>
    public async Task<RpcResult<bool>> HoldAsync(byte[] value, CancellationToken stop)
    {
        RpcResult<KvRow?> read = await services.CallAsync(
            KvsMethods.Get, new KeyRequest { Datacenter = _datacenter, Token = token(), Key = _key, Cancellation = stop });
        if (read.Error is { } readError) return RpcResult<bool>.Fail($"cannot read the lock: {readError}");
        string holder = read.Value?.Session ?? "";
        if (holder.Length > 0 && holder != _session) return await ReleaseAsync(stop);
        if (await KeepSessionAsync(stop) is { } sessionError) return RpcResult<bool>.Fail(sessionError);
        if (holder == _session && read.Value!.Value.Value.SequenceEqual(value)) return true;

        var entry = new DirEntry { Key = _key, Value = value, Session = _session };
        RpcResult<bool> locked = await services
            .CallAsync(KvsMethods.Apply, new KvsRequest { Datacenter = _datacenter, Token = token(), Op = KvsOp.Lock, DirEnt = entry })
            .AsTask().WaitAsync(stop);
        return locked.Error is { } lockError ? RpcResult<bool>.Fail($"cannot acquire the lock: {lockError}") : locked;
    }

    /// <summary>Releases the lock if this agent holds it. Returns false, as <see cref="HoldAsync"/> does without the lock.</summary>
    public async Task<RpcResult<bool>> ReleaseAsync(CancellationToken stop)
    {
        if (_session.Length == 0) return false;
        var session = new Session { Id = _session };
        // After an error, the session expires.
        _session = "";
        RpcResult<string> destroyed = await ApplyAsync(SessionRequest.Destroy, session, stop);
        return destroyed.Error is { } error ? RpcResult<bool>.Fail($"cannot release the lock: {error}") : false;
    }

    /// <summary>Returns an operation that fails its transaction unless this agent holds the lock.</summary>
    public TxnOp CreateGuard() => new() { Kv = new TxnKvOp(KvsOp.CheckSession, new DirEntry { Key = _key, Session = _session }) };

    /// <summary>Renews the session, or creates one if there is none. Returns an error message, or null.</summary>
    private async Task<string?> KeepSessionAsync(CancellationToken stop)
    {
        if (_session.Length > 0)
        {
            RpcResult<Session?> renewed = await services.CallAsync(
                SessionMethods.Renew,
                new SessionSpecificRequest { Datacenter = _datacenter, Token = token(), SessionId = _session, Cancellation = stop });
            if (renewed.Error is { } renewError) return $"cannot renew the session: {renewError}";
            if (renewed.Value is not null) return null;
        }

        var session = new Session
        {
            Name = $"External checks ({config.ExternalChecks.Group})",
            Node = config.Node.Name,
            Behavior = SessionBehaviors.Delete,
            Ttl = GoDuration.Format(config.Server.SessionTtlMin > Ttl ? config.Server.SessionTtlMin : Ttl),
        };
        RpcResult<string> created = await ApplyAsync(SessionRequest.Create, session, stop);
        if (created.Error is { } error) return $"cannot create a session: {error}";
        _session = created.Value;
        return null;
    }

    private Task<RpcResult<string>> ApplyAsync(string op, Session session, CancellationToken stop) => services
        .CallAsync(SessionMethods.Apply, new SessionRequest { Datacenter = _datacenter, Token = token(), Op = op, Session = session })
        .AsTask().WaitAsync(stop);
}
