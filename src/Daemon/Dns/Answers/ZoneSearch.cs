using System.Net;
using System.Runtime.CompilerServices;
using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Cache.Groups;
using Consul.Fast.Daemon.Dns.Recursion;
using Consul.Fast.Daemon.Dns.Wire;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Dns.Answers;

/// <summary>Resolves names in the Consul domain from the catalog. Thread safe.</summary>
internal sealed class ZoneSearch : IAliases
{
    private readonly CatalogReader _catalog;
    private readonly Recursors _recursors;
    private readonly ServiceRecords _services;
    private readonly ILogger _logger;

    /// <param name="recursors">Resolve host names outside the zone.</param>
    public ZoneSearch(CatalogReader catalog, Recursors recursors, ILogger logger)
    {
        _catalog = catalog;
        _recursors = recursors;
        _services = new ServiceRecords(this);
        _logger = logger;
    }

    /// <param name="labels">The length in bytes of the labels before the domain.</param>
    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    public async ValueTask<ZoneResult> FindAsync(DnsLookup lookup, int labels)
    {
        QuestionName name = lookup.ParsedName ??= QuestionName.Parse(lookup.Name.AsSpan(0, labels), lookup.Type);
        ZoneResult finding = name.Kind switch
        {
            NameKind.Parent => await FindParentAsync(name, lookup),
            NameKind.Node => await FindNodeAsync(name, lookup),
            NameKind.Service or NameKind.Connect or NameKind.Ingress => await FindServiceAsync(name, lookup),
            NameKind.Query => await RunQueryAsync(name, lookup),
            NameKind.Virtual => await FindVirtualIpAsync(name, lookup),
            NameKind.Address => FindAddress(name, lookup),
            _ => RejectName(lookup),
        };
        return finding.Kind == ZoneResultKind.Unknown && name.MayBeParent ? await FindParentAsync(name, lookup) : finding;
    }

    /// <summary>Returns the zone's NS records with their glue addresses; empty if no server is known.</summary>
    public async ValueTask<AnswerSection> FindServersAsync(DnsLookup lookup)
    {
        const int ServersMax = 3;
        DnsSettings settings = lookup.Settings;
        var request = new ServiceSpecificRequest { ServiceName = "consul" };
        RpcResult<IReadOnlyList<CheckServiceNode>> found = await _catalog.ReadAsync(CacheTypes.HealthServices, request, lookup);
        if (found.Error is { } error)
        {
            if (DnsLog.ShouldLog(_logger, LogLevel.Warning)) DnsLog.NoServers(_logger, error);
            return AnswerSection.Empty;
        }

        var parts = new List<AnswerPart>();
        foreach (CheckServiceNode server in ServiceHealth.Usable(found.Value, settings.Config.OnlyPassing))
        {
            string node = server.Node.Name.ToLowerInvariant();
            byte[]? name = node.All(static c => char.IsAsciiLetterOrDigit(c) || c is '-' or '\\')
                ? lookup.Zone.GetName(node, "node", server.Node.Datacenter) : null;
            if (name is null)
            {
                if (DnsLog.ShouldLog(_logger, LogLevel.Warning)) DnsLog.InvalidServer(_logger, server.Node.Name);
                continue;
            }

            var part = new AnswerPart(DnsRecords.Name(lookup.Zone.Domain, RecordType.Ns, settings.NodeTtl, name));
            part.Glue.AddRange(await NodeRecords.AddressesAsync(server.Node, RecordType.Any, name, lookup, this));
            parts.Add(part);
        }

        return new AnswerSection(parts, ServersMax, IsShuffled: true);
    }

    /// <summary>Finds a PTR record for the first node with the address, or else for the first service.</summary>
    public async ValueTask<ZoneResult> FindByAddressAsync(IPAddress address, DnsLookup lookup)
    {
        DnsSettings settings = lookup.Settings;
        string text = address.ToString();
        bool isV4 = address.AddressFamily == System.Net.Sockets.AddressFamily.InterNetwork;
        RecordType family = isV4 ? RecordType.A : RecordType.Aaaa;
        // An IPv6 address has too many spellings for a filter, so all nodes must be scanned.
        var request = new DcSpecificRequest
        {
            Filter = isV4 ? $"Address == \"{text}\" or Address == \"::ffff:{text}\" or TaggedAddresses.lan_ipv4 == \"{text}\"" : "",
        };
        RpcResult<IReadOnlyList<Node>> nodes = await _catalog.ReadAsync(CatalogMethods.ListNodes, request, lookup);
        if (nodes.Error is not null) return Fail(nodes.Error, lookup);
        byte[] bytes = address.GetAddressBytes();
        foreach (Node node in nodes.Value)
        {
            bool isHere = IsAddress(node.Address) || IsAddress(AddressChoice.Select(node, family, isWan: false));
            if (isHere && settings.Zone.GetName(node.Name, "node", settings.Datacenter) is { } name) return Pointer(name, settings.NodeTtl);
        }

        RpcResult<IReadOnlyList<ServiceInstance>> services =
            await _catalog.ReadAsync(CatalogMethods.ServiceNodes, new ServiceSpecificRequest { ServiceAddress = text }, lookup);
        if (services.Error is not null) return Fail(services.Error, lookup);
        foreach (NodeService service in services.Value.Select(static instance => instance.Service))
        {
            bool isHere = IsAddress(service.Address) || IsAddress(AddressChoice.Select(service, family, isWan: false));
            if (isHere && settings.Zone.GetName(service.Service, "service", settings.Datacenter) is { } name)
                return Pointer(name, settings.ServiceTtl(service.Service.ToLowerInvariant()));
        }

        return ZoneResult.Unknown;

        bool IsAddress(string candidate) => AddressChoice.Parse(candidate)?.AsSpan().SequenceEqual(bytes) == true;

        static ZoneResult Pointer(byte[] name, uint ttl) =>
            ZoneResult.Create(new AnswerSection([new AnswerPart(DnsRecords.Name(null, RecordType.Ptr, ttl, name))]));
    }

    async ValueTask<IReadOnlyList<ResourceRecord>> IAliases.FollowAsync(byte[] name, RecordType type, DnsLookup lookup)
    {
        // The resolved records can change independently of the state, so don't cache the response.
        lookup.IsStorable = false;
        if (type == RecordType.Srv) type = RecordType.Any;
        if (type is not (RecordType.A or RecordType.Aaaa or RecordType.Any)) return [];
        DnsSettings settings = lookup.Settings;
        byte[] lower = new byte[name.Length];
        DnsName.ToLower(name, lower);
        if (settings.FindZone(lower, out int labels) is null || labels == 0)
            return settings.IsRecursive ? await RecurseAsync(name, type, lookup) : [];
        if (lookup.Level < 1)
        {
            if (DnsLog.ShouldLog(_logger, LogLevel.Error)) DnsLog.EndlessAlias(_logger, DnsName.Format(name));
            return [];
        }

        var inner = new DnsLookup(settings, lower, type)
        {
            Client = lookup.Client,
            Token = lookup.Token,
            HasEdns = lookup.HasEdns,
            Level = lookup.Level - 1,
            Cancellation = lookup.Cancellation,
        };
        AnswerSection answers = (await FindAsync(inner, labels)).Answers;
        if (inner.UsesLastResult) lookup.UsesLastResult = true;
        if (inner.IsPartial) lookup.IsPartial = true;
        ResourceRecord[] records = [.. answers.Parts.Select(part => part.Main! with { Owner = part.Main.Owner ?? name })];
        if (answers.IsShuffled) records = TieGroups.Shuffle(records, answers.GroupEnds ?? []);
        return records.Length > answers.Max ? records[..answers.Max] : records;
    }

    /// <param name="type">A, AAAA, or ANY for both.</param>
    private async ValueTask<IReadOnlyList<ResourceRecord>> RecurseAsync(byte[] name, RecordType type, DnsLookup lookup)
    {
        if (type != RecordType.Any) return [.. await ResolveAsync(type)];
        IEnumerable<ResourceRecord>[] both = await Task.WhenAll(ResolveAsync(RecordType.A), ResolveAsync(RecordType.Aaaa));
        // Both responses contain the same chain of CNAME records.
        return [.. both[0], .. both[0].Any() ? both[1].Where(static record => record.Type != RecordType.Cname) : both[1]];

        Task<IEnumerable<ResourceRecord>> ResolveAsync(RecordType family) =>
            _recursors.FindAddressesAsync(name, family, lookup.Settings.Config, lookup.Cancellation);
    }

    /// <summary>Resolvers that minimize query names stop at the first NXDOMAIN, so every ancestor of a valid name must exist.</summary>
    private async ValueTask<ZoneResult> FindParentAsync(QuestionName name, DnsLookup lookup)
    {
        // Any label that starts with an underscore is a parent, so the number of these names is unbounded.
        lookup.IsStorable = false;
        if (name.Datacenter.Length == 0 || name.Datacenter == lookup.Settings.Datacenter) return ZoneResult.NoData;
        if (_catalog.GroupReader?.Groups.IsConfigured(name.Datacenter) == true) return ZoneResult.NoData;
        RpcResult<IReadOnlyList<string>> known = await _catalog.ReadAsync(CacheTypes.CatalogDatacenters, new DatacentersRequest(), lookup);
        if (known.Error is { } error) return Fail(error, lookup);
        return known.Value.Contains(name.Datacenter, StringComparer.OrdinalIgnoreCase) ? ZoneResult.NoData : ZoneResult.Unknown;
    }

    private ZoneResult RejectName(DnsLookup lookup)
    {
        if (DnsLog.ShouldLog(_logger, LogLevel.Warning)) DnsLog.InvalidName(_logger, DnsName.Format(lookup.Name));
        return ZoneResult.Unknown;
    }

    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    private async ValueTask<ZoneResult> FindNodeAsync(QuestionName name, DnsLookup lookup)
    {
        RecordType type = lookup.Type;
        if (type is not (RecordType.Any or RecordType.A or RecordType.Aaaa or RecordType.Txt)) return ZoneResult.NoData;
        var request = new NodeSpecificRequest { Node = name.Subject, Datacenter = name.Datacenter, PeerName = name.Peer };
        RpcResult<NodeServiceList> found = await _catalog.ReadAsync(CacheTypes.NodeServices, request, lookup);
        if (found.Error is { } error) return Fail(error, lookup);
        if (found.Value.Node is not { } node) return ZoneResult.Unknown;
        if (lookup.Note(node)) return ZoneResult.Empty;
        var answers = new List<AnswerPart>();
        if (type != RecordType.Txt)
        {
            List<ResourceRecord> addresses = await NodeRecords.AddressesAsync(node, type, null, lookup, this);
            answers.AddRange(addresses.Select(static record => new AnswerPart(record)));
        }

        IEnumerable<ResourceRecord> texts = NodeText.Create(node, null, lookup.Settings.NodeTtl);
        if (type is RecordType.Txt or RecordType.Any)
        {
            answers.AddRange(texts.Select(static text => new AnswerPart(text)));
            return ZoneResult.Create(new AnswerSection(answers));
        }

        if (answers.Count == 0) return ZoneResult.NoData;
        var others = new AnswerPart(null);
        if (lookup.Settings.Config.EnableAdditionalNodeMetaTxt) others.Notes.AddRange(texts);
        return ZoneResult.Empty with { Answers = new AnswerSection(answers), Others = new AnswerSection([others]) };
    }

    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    private async ValueTask<ZoneResult> FindServiceAsync(QuestionName name, DnsLookup lookup)
    {
        var request = new ServiceSpecificRequest
        {
            ServiceName = name.Subject,
            Datacenter = name.Datacenter,
            PeerName = name.Peer,
            Connect = name.Kind == NameKind.Connect,
            Ingress = name.Kind == NameKind.Ingress,
            TagFilter = name.Tag.Length > 0,
            ServiceTags = name.Tag.Length > 0 ? [name.Tag] : null,
        };
        RpcResult<ResolvedGroup?> group = name.Kind == NameKind.Service ? await _catalog.ResolveGroupAsync(name.Datacenter) : default;
        if (group.Error is { } unresolved) return Fail(ZoneResult.Failed, unresolved, lookup);
        if (group.Value is not null) return await FindInGroupAsync(name, request, lookup);
        RpcResult<IReadOnlyList<CheckServiceNode>> found = await _catalog.ReadAsync(CacheTypes.HealthServices, request, lookup);
        if (found.Error is { } error) return Fail(error, lookup);
        if (lookup.Note(found.Value)) return ZoneResult.Empty;
        return await MakeRecordsAsync(name, found.Value, name.Peer.Length > 0 ? "" : request.Datacenter, lookup);
    }

    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    private async ValueTask<ZoneResult> FindInGroupAsync(QuestionName name, ServiceSpecificRequest request, DnsLookup lookup)
    {
        RpcResult<GroupResult<CheckServiceNode>> found = await _catalog.ReadGroupAsync(request, lookup);
        IReadOnlyList<CheckServiceNode>? last =
            _catalog.Fallback is { } fallback ? await fallback.CoverGroupAsync(found, request, lookup) : null;
        if (last is not null) return await MakeRecordsAsync(name, RemoveDeparted(last), datacenter: null, lookup);
        if (found.Error is { } error) return Fail(ZoneResult.Failed, error, lookup);
        lookup.IsPartial = found.Value.IsPartial;
        IReadOnlyList<CheckServiceNode> rows = RemoveDeparted(found.Value.Rows);
        if (lookup.Note(rows == found.Value.Rows ? found.Value : rows)) return ZoneResult.Empty;
        ZoneResult result = await MakeRecordsAsync(name, rows, datacenter: null, lookup);
        return result.Kind == ZoneResultKind.Unknown && found.Value.IsPartial
            ? Fail(ZoneResult.Failed, found.Value.FormatEmptyError(), lookup) : result;

        IReadOnlyList<CheckServiceNode> RemoveDeparted(IReadOnlyList<CheckServiceNode> instances) =>
            _catalog.DepartedNodes?.ApplyToGroup(instances, lookup.Settings) ?? instances;
    }

    /// <param name="datacenter">See <see cref="ServiceRecords.MakeAsync"/>.</param>
    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    private async ValueTask<ZoneResult> MakeRecordsAsync(
        QuestionName name, IReadOnlyList<CheckServiceNode> instances, string? datacenter, DnsLookup lookup)
    {
        IReadOnlyList<CheckServiceNode> usable = ServiceHealth.Usable(instances, lookup.Settings.Config.OnlyPassing);
        if (name.Port.Length > 0) usable = NamedPortSelection.Select(usable, name.Port);
        if (usable.Count == 0) return ZoneResult.Unknown;
        uint ttl = lookup.Settings.ServiceTtl(name.Subject);
        return ZoneResult.Create(await _services.MakeAsync(usable, datacenter, ttl, isShuffled: true, lookup));
    }

    private async ValueTask<ZoneResult> FindVirtualIpAsync(QuestionName name, DnsLookup lookup)
    {
        // Each datacenter assigns the same range, so another datacenter's address would lead to the wrong local service.
        bool isOwnDatacenter = name.Datacenter == lookup.Settings.Datacenter;
        if (name is { Datacenter.Length: > 0, Peer: "" } && !isOwnDatacenter) return ZoneResult.Unknown;
        var request = new ServiceSpecificRequest { ServiceName = name.Subject, PeerName = isOwnDatacenter ? "" : name.Peer };
        RpcResult<string> found = await _catalog.ReadAsync(CatalogMethods.VirtualIpForService, request, lookup);
        if (found.Error is { } error)
            return RpcErrors.IsPermissionDenied(error) || RpcErrors.IsUnknownMethod(error) ? ZoneResult.Unknown : Fail(error, lookup);
        // Like Consul, send an empty answer for a peer's service without a virtual IP. A name that may mean a datacenter stays unknown.
        if (AddressChoice.Parse(found.Value) is not { } address)
            return name is { Datacenter: "", Peer.Length: > 0 } ? ZoneResult.NoData : ZoneResult.Unknown;
        if (lookup.Type is not (RecordType.A or RecordType.Any)) return ZoneResult.NoData;
        return ZoneResult.Create(new AnswerSection([new AnswerPart(DnsRecords.Address(null, lookup.Settings.NodeTtl, address))]));
    }

    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    private async ValueTask<ZoneResult> RunQueryAsync(QuestionName name, DnsLookup lookup)
    {
        DnsSettings settings = lookup.Settings;
        var request = new PreparedQueryExecuteRequest
        {
            QueryIdOrName = name.Subject,
            Datacenter = name.Datacenter,
            MaxAge = settings.Config.CacheMaxAge,
            Agent = new QuerySource(settings.Datacenter, "", settings.NodeName, ""),
            Source = new QuerySource("", "", "", lookup.Client.ToString()),
            // A result in the agent cache keeps the order in which it was first returned.
            CallerShuffles = !settings.Config.UseCache,
        };
        RpcResult<PreparedQueryExecuteResponse> found = await _catalog.ReadAsync(CacheTypes.PreparedQuery, request, lookup);
        // The result also depends on the client's address and on other datacenters.
        lookup.IsLocal = false;
        if (found.Error is { } error) return Fail(error, lookup);
        PreparedQueryExecuteResponse result = found.Value;
        // NXDOMAIN would be cached, although the datacenter that failed may have instances.
        if (result.Nodes is not { Count: > 0 } instances)
            return result.FailoverError.Length == 0 ? ZoneResult.Unknown : Fail(ZoneResult.Failed, result.FailoverError, lookup);
        uint ttl = GetTtl(result, name, settings);
        if (lookup.Note(lookup.KnownRows is PreparedQueryExecuteResponse known && known.HasSameRows(result) ? known : result))
            return ZoneResult.Empty;
        // Imported instances have no datacenter, so name the one that executed the query, unless it is the local one.
        string datacenter = result.PeerName.Length > 0 && name.Datacenter != settings.Datacenter ? name.Datacenter : result.Datacenter;
        IReadOnlyList<int>? ends = result.TieGroupEnds;
        if (ends is not null && !ServiceRecords.YieldsOneRecordEach(instances, datacenter, lookup))
        {
            // The order decides which duplicate or host name is used, so the instances must be shuffled for every query.
            lookup.IsStorable = false;
            (instances, ends) = (TieGroups.Shuffle(instances, ends), null);
        }

        AnswerSection answers = await _services.MakeAsync(instances, datacenter, ttl, isShuffled: ends is not null, lookup);
        return ZoneResult.Create(answers with { GroupEnds = ends }) with { IsForSubnet = true };
    }

    /// <summary>Returns the prepared query's TTL, or else the service's TTL.</summary>
    private uint GetTtl(PreparedQueryExecuteResponse result, QuestionName name, DnsSettings settings)
    {
        if (result.Dns.Ttl.Length == 0) return settings.ServiceTtl(result.Service);
        if (GoDuration.TryParse(result.Dns.Ttl, out long own, out _)) return DnsSettings.Seconds(GoDuration.ToTimeSpan(own));
        if (DnsLog.ShouldLog(_logger, LogLevel.Warning)) DnsLog.InvalidTtl(_logger, result.Dns.Ttl, name.Subject);
        return 0;
    }

    /// <summary>Decodes the address from the name itself, without an RPC.</summary>
    private static ZoneResult FindAddress(QuestionName name, DnsLookup lookup)
    {
        string digits = name.Subject;
        if ((digits.Length / 2) is not (4 or 16)) return ZoneResult.Empty;
        if (digits.Length % 2 != 0 || !digits.All(char.IsAsciiHexDigit)) return ZoneResult.Unknown;
        byte[] address = Convert.FromHexString(digits);
        if (lookup.Type == RecordType.Srv || !AddressChoice.MatchesFamily(lookup.Type, address)) return ZoneResult.NoData;
        return ZoneResult.Create(new AnswerSection([new AnswerPart(DnsRecords.Address(null, lookup.Settings.NodeTtl, address))]));
    }

    private ZoneResult Fail(string error, DnsLookup lookup) => Fail(ZoneResult.Create(error), error, lookup);

    private ZoneResult Fail(ZoneResult finding, string error, DnsLookup lookup)
    {
        lookup.IsStorable = false;
        _catalog.ReportFailure(error, lookup);
        if (finding.Kind == ZoneResultKind.Failed && DnsLog.ShouldLog(_logger, LogLevel.Warning))
            DnsLog.ReadFailed(_logger, DnsName.Format(lookup.Name), error);
        return finding;
    }
}
