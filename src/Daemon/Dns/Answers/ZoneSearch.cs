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
        switch (name.Kind)
        {
            case NameKind.Node:
                return await FindNodeAsync(name, inquiry);
            case NameKind.Service or NameKind.Connect or NameKind.Ingress:
                return await FindServiceAsync(name, inquiry);
            case NameKind.Query:
                return await RunQueryAsync(name, inquiry);
            case NameKind.Address:
                return FindAddress(name, labels, inquiry);
            default:
                if (DnsLog.MayTell(_logger, LogLevel.Warning)) DnsLog.InvalidName(_logger, DnsName.Format(inquiry.Name));
                return Finding.Unknown;
        }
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
                ? NodeRecords.NameOf(node, server.Node.Datacenter, settings) : null;
            if (name is null)
            {
                if (DnsLog.MayTell(_logger, LogLevel.Warning)) DnsLog.InvalidServer(_logger, server.Node.Name);
                continue;
            }

            var part = new AnswerPart(DnsRecords.Name(settings.Domain, RecordType.Ns, settings.NodeTtl, name));
            part.Glue.AddRange(await NodeRecords.AddressesAsync(server.Node, RecordType.Any, name, inquiry, this));
            parts.Add(part);
        }

        return new AnswerSection(parts, ServersMax, IsShuffled: true);
    }

    /// <summary>Returns a PTR record for the first node with the address, or else the first service; null if there is neither.</summary>
    public async ValueTask<ResourceRecord?> FindByAddressAsync(IPAddress address, Inquiry inquiry)
    {
        DnsSettings settings = inquiry.Settings;
        string text = address.ToString();
        // An IPv6 address has many textual forms, so all nodes must be scanned.
        string filter = address.AddressFamily == System.Net.Sockets.AddressFamily.InterNetwork ? $"Address == \"{text}\"" : "";
        RpcResult<IReadOnlyList<Node>> nodes =
            await _catalog.ReadAsync(CatalogMethods.ListNodes, new DcSpecificRequest { Filter = filter }, inquiry);
        byte[] bytes = address.GetAddressBytes();
        foreach (Node node in nodes.Error is null ? nodes.Value : [])
        {
            bool isHere = node.Address == text
                || (filter.Length == 0 && AddressChoice.Parse(node.Address)?.AsSpan().SequenceEqual(bytes) == true);
            if (isHere && NodeRecords.NameOf(node.Name, settings.Datacenter, settings) is { } name)
                return DnsRecords.Name(null, RecordType.Ptr, 0, name);
        }

        RpcResult<IReadOnlyList<ServiceInstance>> services =
            await _catalog.ReadAsync(CatalogMethods.ServiceNodes, new ServiceSpecificRequest { ServiceAddress = text }, inquiry);
        foreach (ServiceInstance instance in services.Error is null ? services.Value : [])
        {
            if (instance.Service.Address != text) continue;
            if (DnsName.Parse($"{instance.Service.Service}.service.{settings.Datacenter}") is not { } name) continue;
            if (name.Length - 1 + settings.Domain.Length > DnsName.BytesMax) continue;
            return DnsRecords.Name(null, RecordType.Ptr, 0, [.. name[..^1], .. settings.Domain]);
        }

        return null;
    }

    async ValueTask<IReadOnlyList<ResourceRecord>> IAliases.FollowAsync(byte[] name, Inquiry inquiry)
    {
        // The resolved records can change independently of the state, so don't cache the response.
        inquiry.IsStorable = false;
        DnsSettings settings = inquiry.Settings;
        byte[] lower = new byte[name.Length];
        DnsName.ToLower(name, lower);
        if (!settings.IsOurs(lower, out int labels) || labels == 0)
            return settings.IsRecursive ? await _recursors.FindAddressesAsync(name, settings.Config, inquiry.Cancellation) : [];
        if (inquiry.Level < 1)
        {
            if (DnsLog.MayTell(_logger, LogLevel.Error)) DnsLog.EndlessAlias(_logger, DnsName.Format(name));
            return [];
        }

        var inner = new Inquiry(settings, lower, RecordType.Any)
        {
            Client = inquiry.Client,
            HasEdns = inquiry.HasEdns,
            Level = inquiry.Level - 1,
            Cancellation = inquiry.Cancellation,
        };
        AnswerSection answers = (await FindAsync(inner, labels)).Answers;
        ResourceRecord[] records = [.. answers.Parts.Select(part => part.Main! with { Owner = part.Main.Owner ?? name })];
        if (answers.IsShuffled) Random.Shared.Shuffle(records);
        return records.Length > answers.Max ? records[..answers.Max] : records;
    }

    private async ValueTask<Finding> FindNodeAsync(QuestionName name, Inquiry inquiry)
    {
        RecordType type = inquiry.Type;
        if (type is not (RecordType.Any or RecordType.A or RecordType.Aaaa or RecordType.Txt)) return Finding.Empty;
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
            return Finding.Empty with { Answers = new AnswerSection(answers) };
        }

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
        };
        RpcResult<PreparedQueryExecuteResponse> found = await _catalog.ReadAsync(CacheTypes.PreparedQuery, request, inquiry);
        // Don't cache: the servers order the results separately for each query.
        inquiry.IsStorable = false;
        if (found.Error is { } error) return Fail(error, inquiry);
        PreparedQueryExecuteResponse result = found.Value;
        if (result.Nodes is not { Count: > 0 } instances) return Finding.Unknown;
        uint ttl = TtlOf(result, name, settings);
        return Finding.Of(await _services.MakeAsync(instances, result.Datacenter, ttl, isShuffled: false, inquiry)) with
        {
            IsForSubnet = true,
        };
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
    private static Finding FindAddress(QuestionName name, int labels, Inquiry inquiry)
    {
        string digits = name.Subject;
        if ((digits.Length / 2) is not (4 or 16)) return Finding.Empty;
        if (digits.Length % 2 != 0 || !digits.All(char.IsAsciiHexDigit)) return Finding.Unknown;
        if (labels + inquiry.Settings.Domain.Length > DnsName.BytesMax) return Finding.Unknown;
        byte[] owner = [.. inquiry.Name.AsSpan(0, labels), .. inquiry.Settings.Domain];
        ResourceRecord record = DnsRecords.Address(owner, inquiry.Settings.NodeTtl, Convert.FromHexString(digits));
        return Finding.Of(new AnswerSection([new AnswerPart(record)]));
    }

    private Finding Fail(string error, Inquiry inquiry)
    {
        inquiry.IsStorable = false;
        var finding = Finding.Of(error);
        if (finding.Kind == FindingKind.Failed && DnsLog.MayTell(_logger, LogLevel.Warning))
            DnsLog.ReadFailed(_logger, DnsName.Format(inquiry.Name), error);
        return finding;
    }
}
