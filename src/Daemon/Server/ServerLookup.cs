using System.Net;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Gossip.Node;

namespace Consul.Fast.Daemon.Server;

/// <summary>
/// An index, by Raft ID and by address, of this datacenter's servers that are in the LAN pool and have not left. It is updated from pool
/// events, so lookups do not scan the members. Thread safe; returned values are immutable.
/// </summary>
/// <param name="datacenter">The local datacenter.</param>
internal sealed class ServerLookup(string datacenter)
{
    private readonly Lock _gate = new();
    private readonly SortedDictionary<string, Entry> _byName = new(StringComparer.Ordinal);
    private volatile Snapshot _known = Snapshot.Empty;

    /// <summary>Raised after the index has changed. Handlers must not block.</summary>
    public event Action? Changed;

    /// <summary>All servers, including this one, sorted by name.</summary>
    public IReadOnlyList<ServerTags> All => _known.All;

    /// <summary>Formats an address as in the Raft configuration: <c>ip:port</c>, with an IPv6 address in brackets.</summary>
    public static string AddressText(IPEndPoint address) => address.ToString();

    /// <summary>Returns the server with this Raft ID, or null.</summary>
    public ServerTags? ById(string id) => _known.ById.GetValueOrDefault(id);

    /// <summary>Returns the server whose RPC address is this <c>ip:port</c>, or null.</summary>
    public ServerTags? ByAddress(string ipPort) => _known.ByAddress.GetValueOrDefault(ipPort);

    /// <summary>Returns the server on a host, or null if the host has none or several. Visits every server.</summary>
    public ServerTags? FindOnHost(IPAddress host) =>
        All.Where(server => server.Address.Address.Equals(host)).ToArray() is [var only] ? only : null;

    /// <summary>Returns the RPC address of the server with this Raft ID, or null if the pool does not know the server.</summary>
    public string? GetAddress(string id) => _known.AddressById.GetValueOrDefault(id);

    /// <summary>Returns whether the pool has marked a server as failed.</summary>
    public bool HasFailed(ServerTags server)
    {
        lock (_gate) return _byName.TryGetValue(server.Name, out Entry? entry) && entry.Failed;
    }

    /// <summary>Rebuilds the index from the pool's members.</summary>
    public void Refresh(IMembership pool)
    {
        lock (_gate)
        {
            _byName.Clear();
            foreach (Member member in pool.Members.Servers) Put(member);
            _known = Snapshot.Create(_byName.Values);
        }

        Changed?.Invoke();
    }

    /// <summary>Applies a LAN member event. Does not block.</summary>
    public void OnMemberEvent(MemberEvent memberEvent)
    {
        lock (_gate)
        {
            bool changed = memberEvent.Kind is MemberEventKind.Leave or MemberEventKind.Reap
                ? _byName.Remove(memberEvent.Member.Name)
                : Put(memberEvent.Member);
            if (!changed) return;
            _known = Snapshot.Create(_byName.Values);
        }

        Changed?.Invoke();
    }

    /// <summary>Adds, updates or removes a member's entry. Returns false if nothing changed.</summary>
    private bool Put(Member member)
    {
        if (member.Status == MemberStatus.Left || !ServerTags.TryRead(member, out ServerTags server)
            || server.Datacenter != datacenter || server.Segment.Length > 0)
        {
            return _byName.Remove(member.Name);
        }

        var entry = new Entry(server, member.Status == MemberStatus.Failed);
        if (_byName.TryGetValue(member.Name, out Entry? known) && known == entry) return false;
        _byName[member.Name] = entry;
        return true;
    }

    private sealed record Entry(ServerTags Server, bool Failed);

    private sealed record Snapshot(
        IReadOnlyList<ServerTags> All,
        Dictionary<string, ServerTags> ById,
        Dictionary<string, string> AddressById,
        Dictionary<string, ServerTags> ByAddress)
    {
        public static readonly Snapshot Empty = Create([]);

        public static Snapshot Create(ICollection<Entry> entries)
        {
            var byId = new Dictionary<string, ServerTags>(StringComparer.Ordinal);
            var addressById = new Dictionary<string, string>(StringComparer.Ordinal);
            var byAddress = new Dictionary<string, ServerTags>(StringComparer.Ordinal);
            // If two servers share an ID or address, the live one wins.
            foreach (Entry entry in entries.OrderByDescending(static entry => entry.Failed))
            {
                string address = AddressText(entry.Server.Address);
                byAddress[address] = entry.Server;
                if (entry.Server.Id.Length == 0) continue;
                byId[entry.Server.Id] = entry.Server;
                addressById[entry.Server.Id] = address;
            }

            return new Snapshot([.. entries.Select(static entry => entry.Server)], byId, addressById, byAddress);
        }
    }
}
