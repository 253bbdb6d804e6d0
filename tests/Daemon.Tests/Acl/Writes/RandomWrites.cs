using System.Text;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Tests.Acl.Writes;

/// <summary>Sends random writes whose names and IDs collide with stored records, also in another case or as a prefix of a node ID.</summary>
internal sealed class RandomWrites
{
    private static readonly string[] Nodes = ["mine", "Mine", "other", "OTHER", "aaaaaaaa"];
    private static readonly string[] Services = ["web", "Web", "db"];
    private static readonly string[] Keys = ["a/1", "a/2", "b/1"];

    private static readonly string[] s_nodeIds =
        ["", "aaaaaaaa-0000-0000-0000-000000000001", "AAAAAAAA-0000-0000-0000-000000000001", "bbbbbbbb-0000-0000-0000-000000000002"];

    private static readonly string[] s_checkIds = ["serfHealth", "SERFHEALTH", "alive", "ready"];
    private static readonly string[] s_catalogVerbs = [KvsOp.Set, KvsOp.Set, KvsOp.Set, KvsOp.Cas, KvsOp.Delete, KvsOp.Get];

    private readonly Func<ClusterState> _readState;
    private readonly Random _random;
    private readonly List<(ServiceMethod Method, Sender Send)> _writes = [];

    public RandomWrites(Func<ClusterState> readState, Random random)
    {
        (_readState, _random) = (readState, random);
        Add(CatalogMethods.Register, 8, Registration);
        Add(CatalogMethods.Deregister, 1, token => new()
        {
            Node = Pick(Nodes),
            ServiceId = Maybe(Pick(Services)) ?? "",
            CheckId = Maybe(Pick(s_checkIds)) ?? "",
            Token = token,
        });
        Add(TxnMethods.Apply, 6, token => new() { Ops = [.. Enumerable.Range(0, _random.Next(1, 4)).Select(_ => Operation())], Token = token });
        Add(SessionMethods.Apply, 3, token => new()
        {
            Op = Pick(SessionRequest.Create, SessionRequest.Create, SessionRequest.Destroy),
            Session = Session(),
            Token = token,
        });
        Add(CoordinateMethods.Update, 1, token => new("", Pick(Nodes), "", new(new double[8], 1, 0, _random.NextDouble()), token));
        Add(KvsMethods.Apply, 2, token => new() { Op = KeyVerb(), DirEnt = Key(), Token = token });
        Add(KvsMethods.Refresh, 1, token => new() { Key = Key().Key, Token = token });
        Add(KvHistoryMethods.Rollback, 1, token => new()
        {
            Op = KvHistoryRequest.Rollback,
            Key = Key().Key,
            Recurse = Pick(true, false),
            At = (ulong)_random.Next(Math.Max(1, (int)State.LastIndex - 40), (int)State.LastIndex),
            Token = token,
        });
        Add(PreparedQueryMethods.Apply, 1, QueryRequest);
        Add(ConfigEntryMethods.Apply, 2, token => new() { Op = ConfigEntryRequest.Upsert, Entry = Entry(), Token = token });
        Add(ConfigEntryMethods.Delete, 1, token => new() { Op = ConfigEntryRequest.Delete, Entry = Entry(), Token = token });
        Add(IntentionMethods.Apply, 2, IntentionRequest);
    }

    private delegate Task<string> Sender(RpcServices services, string token, WriteId? id);

    public IEnumerable<ServiceMethod> Methods => _writes.Select(static write => write.Method).Distinct();

    private ClusterState State => _readState();

    /// <summary>Grants a few names of each resource, or all names but a few.</summary>
    public static string CreateNarrowRules(Random random)
    {
        var rules = new StringBuilder();
        (string Resource, string[] Names)[] resources =
        [
            ("node", Nodes), ("session", Nodes), ("service", Services),
            ("query", Services), ("key", Keys),
        ];
        foreach ((string resource, string[] names) in resources)
        {
            bool isOpen = random.Next(4) == 0;
            if (isOpen) Add(resource + "_prefix", "", "write");
            foreach (string name in names.Where(_ => random.Next(5) < 2)) Add(resource, name, isOpen ? "read" : "write");
        }

        return rules.ToString();

        void Add(string block, string name, string level)
        {
            string intentions = block.StartsWith("service", StringComparison.Ordinal) ? $"intentions = \"{level}\"" : "";
            rules.Append($"{block} \"{name}\" {{ policy = \"{level}\" {intentions} }}\n");
        }
    }

    /// <summary>Sends one write, and returns its description.</summary>
    public Task<string> SendAsync(RpcServices services, string token, WriteId? id = null) => Pick([.. _writes]).Send(services, token, id);

    private void Add<TRequest, TReply>(WriteMethod<TRequest, TReply> method, int weight, Func<string, TRequest> create)
        where TRequest : IDatacenterRequest
    {
        _writes.AddRange(Enumerable.Repeat<(ServiceMethod, Sender)>((method, SendAsync), weight));

        async Task<string> SendAsync(RpcServices services, string token, WriteId? id)
        {
            TRequest request = create(token);
            await services.CallAsync(method, request is IIdentifiedWrite write ? (TRequest)write.WithWriteId(id) : request);
            object?[] parts = request switch
            {
                TxnRequest txn => [.. txn.Ops],
                RegisterRequest registration => [request, .. registration.Checks ?? []],
                _ => [request],
            };
            return $"{method.Name} {string.Join('\n', parts)}";
        }
    }

    private RegisterRequest Registration(string token)
    {
        Node node = Node();
        NodeService? service = Maybe(Service());
        return new RegisterRequest
        {
            Datacenter = Pick("", "dc1"),
            Id = node.Id,
            Node = node.Name,
            Address = node.Address,
            SkipNodeUpdate = Pick(true, false),
            Service = service,
            Checks = [.. Enumerable.Range(0, _random.Next(3)).Select(_ => Check(node.Name, Maybe(service?.Id)))],
            Token = token,
        };
    }

    /// <summary>Only an RPC can set several members of an operation. The state machine runs the first.</summary>
    private TxnOp Operation()
    {
        TxnOp op = WithMember(new TxnOp());
        return _random.Next(5) == 0 ? WithMember(op) : op;
    }

    private TxnOp WithMember(TxnOp op) => _random.Next(7) switch
    {
        0 => op with { Kv = new(Pick(KeyVerb(), KvsOp.GetTree), Key()) },
        1 => op with { Node = new(Pick(s_catalogVerbs), Node()) },
        2 or 3 => op with { Service = new(Pick(s_catalogVerbs), Pick(Nodes), Service()) },
        4 or 5 => op with { Check = new(Pick(s_catalogVerbs), Check(Pick(Nodes), serviceId: null)) },
        _ => op with { Session = new(KvsOp.Delete, Session()) },
    };

    private Node Node()
    {
        string name = Pick(Nodes);
        string address = Pick("10.0.0.1", "10.0.0.1", "10.0.0.1", "10.0.0.2");
        return new Node { Id = Maybe(State.FindNodeByName(name)?.Id) ?? Pick(s_nodeIds), Name = name, Address = address };
    }

    private NodeService Service()
    {
        var service = new NodeService { Id = Pick(Services), Service = Pick(Services), Port = _random.Next(1, 4) };
        return _random.Next(5) > 0 ? service
            : service with { Kind = ServiceKinds.ConnectProxy, Proxy = ServiceProxy.None with { DestinationServiceName = Pick(Services) } };
    }

    private HealthCheck Check(string node, string? serviceId)
    {
        var check = new HealthCheck
        {
            Node = node,
            CheckId = Pick(s_checkIds),
            Name = "check",
            Status = Pick(CheckStatus.Passing, CheckStatus.Passing, CheckStatus.Warning, CheckStatus.Critical),
            ServiceId = serviceId ?? Maybe(Pick(Services)) ?? "",
            ServiceName = Pick(Services),
        };
        return _random.Next(8) > 0 ? check
            : check with { Type = HealthCheck.SessionType, Definition = HealthCheckDefinition.None with { SessionName = "leader" } };
    }

    private Session Session() => new()
    {
        Id = SessionId(),
        Name = Pick("", "leader"),
        Node = Pick(Nodes),
        Behavior = Pick(SessionBehaviors.Release, SessionBehaviors.Delete),
        NodeChecks = Maybe<string[]>([Pick(s_checkIds)]),
    };

    private string SessionId() => PickId(State.Sessions(null).Value.OrderBy(static row => row.CreateIndex).Select(static row => row.Id));

    private string KeyVerb() => Pick(KvsOp.Set, KvsOp.Lock, KvsOp.Lock, KvsOp.Unlock, KvsOp.Delete, KvsOp.DeleteTree);

    private DirEntry Key() =>
        new() { Key = Encoding.UTF8.GetBytes(Pick([.. Keys, "a/"])), Value = [(byte)_random.Next(3)], Session = SessionId() };

    private PreparedQueryRequest QueryRequest(string token)
    {
        string op = Pick(PreparedQueryRequest.Create, PreparedQueryRequest.Update, PreparedQueryRequest.Delete);
        IEnumerable<string> ids = State.PreparedQueries(null).Value.OrderBy(static row => row.CreateIndex).Select(static row => row.Id);
        var query = new PreparedQuery
        {
            Id = op == PreparedQueryRequest.Create ? "" : PickId(ids),
            Name = Pick(["", .. Services]),
            Session = Maybe(SessionId()) ?? "",
            Service = new() { Service = Pick(Services) },
        };
        return new PreparedQueryRequest { Op = op, Query = query, Token = token };
    }

    private IConfigEntry Entry() => _random.Next(4) switch
    {
        0 => new ServiceConfigEntry { Name = Pick(Services), Protocol = Pick("tcp", "http") },
        1 => new ServiceResolverConfigEntry { Name = Pick(Services), ConnectTimeoutNs = _random.Next(1, 9) },
        2 => new MeshConfigEntry(),
        _ => new ServiceIntentionsConfigEntry
        {
            Name = Pick(Services),
            Sources = [new() { Name = Pick(Services), Action = SourceIntention.Deny, LegacyId = Maybe(IntentionId()) ?? "" }],
        },
    };

    private IntentionRequest IntentionRequest(string token)
    {
        string op = Pick("create", "update", "upsert", "delete");
        var intention = new Intention
        {
            Id = op == "update" ? IntentionId() : op == "delete" ? Maybe(IntentionId()) ?? "" : "",
            SourceName = Pick(Services),
            DestinationName = Pick(Services),
            Action = Pick("allow", SourceIntention.Deny),
        };
        return new IntentionRequest { Op = op, Intention = intention, Token = token };
    }

    private string IntentionId() => PickId(State.Intentions(null).Value.Select(static row => row.Id).Where(static id => id.Length > 0));

    /// <summary>Returns one of the stored IDs, or an unused one.</summary>
    private string PickId(IEnumerable<string> ids) => Pick([.. ids, s_nodeIds[^1]]);

    private T Pick<T>(params T[] choices) => choices[_random.Next(choices.Length)];

    private T? Maybe<T>(T? value)
        where T : class => _random.Next(2) == 0 ? value : null;
}
