using System.Net;
using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Dns.Recursion;
using Consul.Fast.Daemon.Dns.Wire;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.GoCompat;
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
    public async ValueTask<Finding> FindAsync(Inquiry inquiry, int labels)
    {
        var name = QuestionName.Parse(inquiry.Name.AsSpan(0, labels), inquiry.Type);
        Finding finding = name.Kind switch
        {
            NameKind.Parent => await FindParentAsync(name, inquiry),
            NameKind.Node => await FindNodeAsync(name, inquiry),
            NameKind.Service or NameKind.Connect or NameKind.Ingress => await FindServiceAsync(name, inquiry),
            NameKind.Query => await RunQueryAsync(name, inquiry),
            NameKind.Virtual => await FindVirtualIpAsync(name, inquiry),
            NameKind.Address => FindAddress(name, inquiry),
            _ => RejectName(inquiry),
        };
        return finding.Kind == FindingKind.Unknown && name.MayBeParent ? await FindParentAsync(name, inquiry) : finding;
    }

    /// <summary>Returns the zone's NS records with their glue addresses; empty if no server is known.</summary>
    public async ValueTask<AnswerSection> FindServersAsync(Inquiry inquiry)
    {
        const int ServersMax = 3;
        DnsSettings settings = inquiry.Settings;
        var request = new ServiceSpecificRequest { ServiceName = "consul" };
        RpcResult<IReadOnlyList<CheckServiceNode>> found = await _catalog.ReadAsync(CacheTypes.HealthServices, request, inquiry);
        if (found.Error is { } error)
        {
            if (DnsLog.MayTell(_logger, LogLevel.Warning)) DnsLog.NoServers(_logger, error);
            return AnswerSection.Empty;
        }

        var parts = new List<AnswerPart>();
        foreach (CheckServiceNode server in ServiceHealth.Usable(found.Value, settings.Config.OnlyPassing))
        {
            string node = server.Node.Name.ToLowerInvariant();
            byte[]? name = node.All(static c => char.IsAsciiLetterOrDigit(c) || c is '-' or '\\')
                ? inquiry.Zone.NameOf(node, "node", server.Node.Datacenter) : null;
            if (name is null)
            {
                if (DnsLog.MayTell(_logger, LogLevel.Warning)) DnsLog.InvalidServer(_logger, server.Node.Name);
                continue;
            }

            var part = new AnswerPart(DnsRecords.Name(inquiry.Zone.Domain, RecordType.Ns, settings.NodeTtl, name));
            part.Glue.AddRange(await NodeRecords.AddressesAsync(server.Node, RecordType.Any, name, inquiry, this));
            parts.Add(part);
        }

        return new AnswerSection(parts, ServersMax, IsShuffled: true);
    }

    /// <summary>Finds a PTR record for the first node with the address, or else for the first service.</summary>
    public async ValueTask<Finding> FindByAddressAsync(IPAddress address, Inquiry inquiry)
    {
        DnsSettings settings = inquiry.Settings;
        string text = address.ToString();
        bool isV4 = address.AddressFamily == System.Net.Sockets.AddressFamily.InterNetwork;
        RecordType family = isV4 ? RecordType.A : RecordType.Aaaa;
        // An IPv6 address has too many spellings for a filter, so all nodes must be scanned.
        var request = new DcSpecificRequest
        {
            Filter = isV4 ? $"Address == \"{text}\" or Address == \"::ffff:{text}\" or TaggedAddresses.lan_ipv4 == \"{text}\"" : "",
        };
        RpcResult<IReadOnlyList<Node>> nodes = await _catalog.ReadAsync(CatalogMethods.ListNodes, request, inquiry);
        if (nodes.Error is not null) return Fail(nodes.Error, inquiry);
        byte[] bytes = address.GetAddressBytes();
        foreach (Node node in nodes.Value)
        {
            bool isHere = IsAddress(node.Address) || IsAddress(AddressChoice.Of(node, family, isWan: false));
            if (isHere && settings.Zone.NameOf(node.Name, "node", settings.Datacenter) is { } name) return Pointer(name, settings.NodeTtl);
        }

        RpcResult<IReadOnlyList<ServiceInstance>> services =
            await _catalog.ReadAsync(CatalogMethods.ServiceNodes, new ServiceSpecificRequest { ServiceAddress = text }, inquiry);
        if (services.Error is not null) return Fail(services.Error, inquiry);
        foreach (NodeService service in services.Value.Select(static instance => instance.Service))
        {
            bool isHere = IsAddress(service.Address) || IsAddress(AddressChoice.Of(service, family, isWan: false));
            if (isHere && settings.Zone.NameOf(service.Service, "service", settings.Datacenter) is { } name)
                return Pointer(name, settings.ServiceTtl(service.Service.ToLowerInvariant()));
        }

        return Finding.Unknown;

        bool IsAddress(string candidate) => AddressChoice.Parse(candidate)?.AsSpan().SequenceEqual(bytes) == true;

        static Finding Pointer(byte[] name, uint ttl) =>
            Finding.Of(new AnswerSection([new AnswerPart(DnsRecords.Name(null, RecordType.Ptr, ttl, name))]));
    }

    async ValueTask<IReadOnlyList<ResourceRecord>> IAliases.FollowAsync(byte[] name, RecordType type, Inquiry inquiry)
    {
        // The resolved records can change independently of the state, so don't cache the response.
        inquiry.IsStorable = false;
        if (type == RecordType.Srv) type = RecordType.Any;
        if (type is not (RecordType.A or RecordType.Aaaa or RecordType.Any)) return [];
        DnsSettings settings = inquiry.Settings;
        byte[] lower = new byte[name.Length];
        DnsName.ToLower(name, lower);
        if (settings.FindZone(lower, out int labels) is null || labels == 0)
            return settings.IsRecursive ? await RecurseAsync(name, type, inquiry) : [];
        if (inquiry.Level < 1)
        {
            if (DnsLog.MayTell(_logger, LogLevel.Error)) DnsLog.EndlessAlias(_logger, DnsName.Format(name));
            return [];
        }

        var inner = new Inquiry(settings, lower, type)
        {
            Client = inquiry.Client,
            HasEdns = inquiry.HasEdns,
            Level = inquiry.Level - 1,
            Cancellation = inquiry.Cancellation,
        };
        AnswerSection answers = (await FindAsync(inner, labels)).Answers;
        ResourceRecord[] records = [.. answers.Parts.Select(part => part.Main! with { Owner = part.Main.Owner ?? name })];
        if (answers.IsShuffled) records = TieGroups.Shuffle(records, answers.GroupEnds ?? []);
        return records.Length > answers.Max ? records[..answers.Max] : records;
    }

    /// <param name="type">A, AAAA, or ANY for both.</param>
    private async ValueTask<IReadOnlyList<ResourceRecord>> RecurseAsync(byte[] name, RecordType type, Inquiry inquiry)
    {
        if (type != RecordType.Any) return [.. await ResolveAsync(type)];
        IEnumerable<ResourceRecord>[] both = await Task.WhenAll(ResolveAsync(RecordType.A), ResolveAsync(RecordType.Aaaa));
        // Both responses contain the same chain of CNAME records.
        return [.. both[0], .. both[0].Any() ? both[1].Where(static record => record.Type != RecordType.Cname) : both[1]];

        Task<IEnumerable<ResourceRecord>> ResolveAsync(RecordType family) =>
            _recursors.FindAddressesAsync(name, family, inquiry.Settings.Config, inquiry.Cancellation);
    }

    /// <summary>Resolvers that minimize query names stop at the first NXDOMAIN, so every ancestor of a valid name must exist.</summary>
    private async ValueTask<Finding> FindParentAsync(QuestionName name, Inquiry inquiry)
    {
        // Any label that starts with an underscore is a parent, so the number of these names is unbounded.
        inquiry.IsStorable = false;
        if (name.Datacenter.Length == 0 || name.Datacenter == inquiry.Settings.Datacenter) return Finding.NoData;
        RpcResult<IReadOnlyList<string>> known = await _catalog.ReadAsync(CacheTypes.CatalogDatacenters, new DatacentersRequest(), inquiry);
        if (known.Error is { } error) return Fail(error, inquiry);
        return known.Value.Contains(name.Datacenter, StringComparer.OrdinalIgnoreCase) ? Finding.NoData : Finding.Unknown;
    }

    private Finding RejectName(Inquiry inquiry)
    {
        if (DnsLog.MayTell(_logger, LogLevel.Warning)) DnsLog.InvalidName(_logger, DnsName.Format(inquiry.Name));
        return Finding.Unknown;
    }

    private async ValueTask<Finding> FindNodeAsync(QuestionName name, Inquiry inquiry)
    {
        RecordType type = inquiry.Type;
        if (type is not (RecordType.Any or RecordType.A or RecordType.Aaaa or RecordType.Txt)) return Finding.NoData;
        var request = new NodeSpecificRequest { Node = name.Subject, Datacenter = name.Datacenter };
        RpcResult<NodeServiceList> found = await _catalog.ReadAsync(CacheTypes.NodeServices, request, inquiry);
        if (found.Error is { } error) return Fail(error, inquiry);
        if (found.Value.Node is not { } node) return Finding.Unknown;
        if (inquiry.Note(node)) return Finding.Empty;
        var answers = new List<AnswerPart>();
        if (type != RecordType.Txt)
        {
            List<ResourceRecord> addresses = await NodeRecords.AddressesAsync(node, type, null, inquiry, this);
            answers.AddRange(addresses.Select(static record => new AnswerPart(record)));
        }

        IEnumerable<ResourceRecord> texts = NodeText.Of(node, null, inquiry.Settings.NodeTtl);
        if (type is RecordType.Txt or RecordType.Any)
        {
            answers.AddRange(texts.Select(static text => new AnswerPart(text)));
            return Finding.Of(new AnswerSection(answers));
        }

        if (answers.Count == 0) return Finding.NoData;
        var others = new AnswerPart(null);
        if (inquiry.Settings.Config.EnableAdditionalNodeMetaTxt) others.Notes.AddRange(texts);
        return Finding.Empty with { Answers = new AnswerSection(answers), Others = new AnswerSection([others]) };
    }

    private async ValueTask<Finding> FindServiceAsync(QuestionName name, Inquiry inquiry)
    {
        var request = new ServiceSpecificRequest
        {
            ServiceName = name.Subject,
            Datacenter = name.Datacenter,
            Connect = name.Kind == NameKind.Connect,
            Ingress = name.Kind == NameKind.Ingress,
            TagFilter = name.Tag.Length > 0,
            ServiceTags = name.Tag.Length > 0 ? [name.Tag] : null,
        };
        RpcResult<IReadOnlyList<CheckServiceNode>> found = await _catalog.ReadAsync(CacheTypes.HealthServices, request, inquiry);
        if (found.Error is { } error) return Fail(error, inquiry);
        if (inquiry.Note(found.Value)) return Finding.Empty;
        IReadOnlyList<CheckServiceNode> usable = ServiceHealth.Usable(found.Value, inquiry.Settings.Config.OnlyPassing);
        if (usable.Count == 0) return Finding.Unknown;
        uint ttl = inquiry.Settings.ServiceTtl(name.Subject);
        return Finding.Of(await _services.MakeAsync(usable, request.Datacenter, ttl, isShuffled: true, inquiry));
    }

    private async ValueTask<Finding> FindVirtualIpAsync(QuestionName name, Inquiry inquiry)
    {
        // Each datacenter assigns the same range, so another datacenter's address would lead to the wrong local service.
        if (name.Datacenter.Length > 0 && name.Datacenter != inquiry.Settings.Datacenter) return Finding.Unknown;
        var request = new ServiceSpecificRequest { ServiceName = name.Subject };
        RpcResult<string> found = await _catalog.ReadAsync(CatalogMethods.VirtualIpForService, request, inquiry);
        if (found.Error is { } error)
            return RpcErrors.IsPermissionDenied(error) || RpcErrors.IsUnknownMethod(error) ? Finding.Unknown : Fail(error, inquiry);
        if (AddressChoice.Parse(found.Value) is not { } address) return Finding.Unknown;
        if (inquiry.Type is not (RecordType.A or RecordType.Any)) return Finding.NoData;
        return Finding.Of(new AnswerSection([new AnswerPart(DnsRecords.Address(null, inquiry.Settings.NodeTtl, address))]));
    }

    private async ValueTask<Finding> RunQueryAsync(QuestionName name, Inquiry inquiry)
    {
        DnsSettings settings = inquiry.Settings;
        var request = new PreparedQueryExecuteRequest
        {
            QueryIdOrName = name.Subject,
            Datacenter = name.Datacenter,
            MaxAge = settings.Config.CacheMaxAge,
            Agent = new QuerySource(settings.Datacenter, "", settings.NodeName, ""),
            Source = new QuerySource("", "", "", inquiry.Client.ToString()),
            // A result in the agent cache keeps the order in which it was first returned.
            CallerShuffles = !settings.Config.UseCache,
        };
        RpcResult<PreparedQueryExecuteResponse> found = await _catalog.ReadAsync(CacheTypes.PreparedQuery, request, inquiry);
        // The result also depends on the client's address and on other datacenters.
        inquiry.IsLocal = false;
        if (found.Error is { } error) return Fail(error, inquiry);
        PreparedQueryExecuteResponse result = found.Value;
        // NXDOMAIN would be cached, although the datacenter that failed may have instances.
        if (result.Nodes is not { Count: > 0 } instances)
            return result.FailoverError.Length == 0 ? Finding.Unknown : Fail(Finding.Failed, result.FailoverError, inquiry);
        uint ttl = TtlOf(result, name, settings);
        if (inquiry.Note(inquiry.KnownRows is PreparedQueryExecuteResponse known && known.HasSameRows(result) ? known : result))
            return Finding.Empty;
        IReadOnlyList<int>? ends = result.TieGroupEnds;
        if (ends is not null && !ServiceRecords.YieldsOneRecordEach(instances, result.Datacenter, inquiry))
        {
            // The order decides which duplicate or host name is used, so the instances must be shuffled for every query.
            inquiry.IsStorable = false;
            (instances, ends) = (TieGroups.Shuffle(instances, ends), null);
        }

        AnswerSection answers = await _services.MakeAsync(instances, result.Datacenter, ttl, isShuffled: ends is not null, inquiry);
        return Finding.Of(answers with { GroupEnds = ends }) with { IsForSubnet = true };
    }

    /// <summary>Returns the prepared query's TTL, or else the service's TTL.</summary>
    private uint TtlOf(PreparedQueryExecuteResponse result, QuestionName name, DnsSettings settings)
    {
        if (result.Dns.Ttl.Length == 0) return settings.ServiceTtl(result.Service);
        if (GoDuration.TryParse(result.Dns.Ttl, out long own, out _)) return DnsSettings.Seconds(GoDuration.ToTimeSpan(own));
        if (DnsLog.MayTell(_logger, LogLevel.Warning)) DnsLog.InvalidTtl(_logger, result.Dns.Ttl, name.Subject);
        return 0;
    }

    /// <summary>Decodes the address from the name itself, without an RPC.</summary>
    private static Finding FindAddress(QuestionName name, Inquiry inquiry)
    {
        string digits = name.Subject;
        if ((digits.Length / 2) is not (4 or 16)) return Finding.Empty;
        if (digits.Length % 2 != 0 || !digits.All(char.IsAsciiHexDigit)) return Finding.Unknown;
        byte[] address = Convert.FromHexString(digits);
        if (inquiry.Type == RecordType.Srv || !AddressChoice.Suits(inquiry.Type, address)) return Finding.NoData;
        return Finding.Of(new AnswerSection([new AnswerPart(DnsRecords.Address(null, inquiry.Settings.NodeTtl, address))]));
    }

    private Finding Fail(string error, Inquiry inquiry) => Fail(Finding.Of(error), error, inquiry);

    private Finding Fail(Finding finding, string error, Inquiry inquiry)
    {
        inquiry.IsStorable = false;
        if (finding.Kind == FindingKind.Failed && DnsLog.MayTell(_logger, LogLevel.Warning))
            DnsLog.ReadFailed(_logger, DnsName.Format(inquiry.Name), error);
        return finding;
    }
}
