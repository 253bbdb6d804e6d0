using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Net.Protobuf;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.State.Downgrade;

namespace Consul.Fast.Storage.Import.Core;

/// <summary>
/// Finds the part of a Consul command that the state machine would ignore: its type, kind, operation or verb, or a field that is set.
/// Not thread safe.
/// </summary>
/// <param name="logsUnknownVerbs">Whether a transaction with an unknown verb is known to have failed in Consul, as it does here.</param>
internal sealed class CommandCheck(bool logsUnknownVerbs)
{
    private const string Undecodable = "cannot be decoded";

    /// <summary>Deeper than any peering message.</summary>
    private const int MaxProtobufDepth = 8;

    private static readonly string[] s_kvWrites =
        [KvsOp.Set, KvsOp.Delete, KvsOp.DeleteCas, KvsOp.DeleteTree, KvsOp.Cas, KvsOp.Lock, KvsOp.Unlock];

    private static readonly string[] s_kvVerbs =
        [.. s_kvWrites, KvsOp.Get, KvsOp.GetTree, KvsOp.GetOrEmpty, KvsOp.CheckSession, KvsOp.CheckIndex, KvsOp.CheckNotExists];

    private static readonly string[] s_catalogVerbs = [TxnVerbs.Get, TxnVerbs.Set, TxnVerbs.Cas, TxnVerbs.Delete, TxnVerbs.DeleteCas];

    private readonly LevelBuffer _known = new();
    private readonly DowngradeReport _dropped = new();

    /// <summary>Names the fields that were accepted although they are dropped.</summary>
    public IEnumerable<string> Warnings => _dropped.Lines;

    /// <summary>Returns whether the state machine applies a type of Consul. A later Consul may reuse this product's own types.</summary>
    public static bool IsKnown(CommandType type) =>
        type <= CommandType.ManualVirtualIps && Enum.IsDefined(type) && StateSchema.Commands.Any(command => command.Type == type);

    /// <returns>The rest of a sentence about the entry, or null if the state machine understands the whole command.</returns>
    public string? FindProblem(CommandType type, ReadOnlySpan<byte> body) => type switch
    {
        CommandType.Register => Check(body, RegisterRequestCodec.Read),
        CommandType.Deregister => Check(body, DeregisterRequestCodec.Read),
        CommandType.Kvs => Check(body, KvsRequestCodec.Read),
        CommandType.Session => Check(body, SessionRequestCodec.Read),
        CommandType.AclLegacy => Check(body, LegacyAclRequestCodec.Read),
        CommandType.Tombstone => Check(body, TombstoneRequestCodec.Read),
        CommandType.CoordinateBatch => Check(body, CoordinateBatch.Read),
        CommandType.PreparedQuery => Check(body, PreparedQueryRequestCodec.Read),
        CommandType.Txn => Check(body, TxnRequestCodec.Read),
        CommandType.Autopilot => Check(body, AutopilotRequestCodec.Read),
        CommandType.AclBootstrap => Check(body, AclBootstrapRequestCodec.Read),
        CommandType.Intention => Check(body, IntentionRequestCodec.Read),
        CommandType.ConnectCa => Check(body, CARequestCodec.Read),
        CommandType.AclTokenSet => Check(body, AclTokenSetRequestCodec.Read),
        CommandType.AclTokenDelete => Check(body, AclTokenDeleteRequestCodec.Read),
        CommandType.AclPolicySet => Check(body, AclPolicySetRequestCodec.Read),
        CommandType.AclPolicyDelete => Check(body, AclPolicyDeleteRequestCodec.Read),
        CommandType.ConnectCaLeaf => Check(body, CALeafRequestCodec.Read),
        CommandType.ConfigEntry => CheckConfigEntry(body),
        CommandType.AclRoleSet => Check(body, AclRoleSetRequestCodec.Read),
        CommandType.AclRoleDelete => Check(body, AclRoleDeleteRequestCodec.Read),
        CommandType.AclBindingRuleSet => Check(body, AclBindingRuleSetRequestCodec.Read),
        CommandType.AclBindingRuleDelete => Check(body, AclBindingRuleDeleteRequestCodec.Read),
        CommandType.AclAuthMethodSet => Check(body, AclAuthMethodSetRequestCodec.Read),
        CommandType.AclAuthMethodDelete => Check(body, AclAuthMethodDeleteRequestCodec.Read),
        CommandType.FederationState => Check(body, FederationStateRequestCodec.Read),
        CommandType.SystemMetadata => Check(body, SystemMetadataRequestCodec.Read),
        CommandType.PeeringWrite => CheckProtobuf(body, PeeringRequestProtobuf.ReadWrite),
        CommandType.PeeringDelete => CheckProtobuf(body, PeeringRequestProtobuf.ReadDelete),
        CommandType.PeeringTerminate => CheckProtobuf(body, PeeringRequestProtobuf.ReadTerminate),
        CommandType.TrustBundleWrite => CheckProtobuf(body, PeeringRequestProtobuf.ReadBundleWrite),
        CommandType.TrustBundleDelete => CheckProtobuf(body, PeeringRequestProtobuf.ReadBundleDelete),
        CommandType.PeeringSecrets => CheckProtobuf(body, PeeringRequestProtobuf.ReadSecrets),
        CommandType.ManualVirtualIps => Check(body, ServiceVirtualIpCodec.Read),
        _ => $"has the unknown command type {(int)type}",
    };

    private string? Check<T>(ReadOnlySpan<byte> body, MsgPackCollections.ItemReader<T?> read)
        where T : class, ICommandRequest
    {
        if (!CommandCodec.TryDecode(body, read, out T? request)) return Undecodable;
        if (!(logsUnknownVerbs && request is TxnRequest) && FindUnknownOperation(request) is { } problem) return problem;
        var unknown = UnknownFields.Find(body, Encode(request));
        return DescribeFields(request switch
        {
            AclTokenSetRequest { Tokens.Count: var count } => DropLabel(unknown, "Tokens", count, "Name", "tokens"),
            AclAuthMethodSetRequest { AuthMethods.Count: var count } =>
                DropLabel(unknown, "AuthMethods", count, "TokenNameFormat", "auth methods"),
            _ => unknown.AllNames,
        });
    }

    /// <summary>Accepts a field that only names the records in a request's list, and so restricts nothing.</summary>
    /// <param name="kind">The kind of record, in the plural.</param>
    /// <returns>The request's other unknown fields.</returns>
    private IEnumerable<string> DropLabel(UnknownFields request, string list, int count, string field, string kind)
    {
        UnknownFields[] records = [.. Enumerable.Range(0, count).Select(index => request[list][index])];
        if (records.Any(record => record.Names.Contains(field))) _dropped.AddFields(kind, [field]);
        return request.Except([list]).AllNames.Concat(records.SelectMany(record => record.Except([field]).AllNames));
    }

    private static string? CheckConfigEntry(ReadOnlySpan<byte> body)
    {
        if (CommandCodec.TryDecode(body, ConfigEntryRequestCodec.Read, out ConfigEntryRequest? request))
            return FindUnknownOperation(request) ?? DescribeFields(UnknownEntryFields.FindNames(body, request));
        string kind = new MsgPackReader(new MsgPackReader(body).ReadBytesInPlace(out _)).ReadString();
        return ConfigEntryKinds.All.Contains(kind) ? Undecodable : $"has the unknown config entry kind {GoText.Quote(kind)}";
    }

    private string? CheckProtobuf<T>(ReadOnlySpan<byte> body, ProtobufParts.PartReader<T> read)
        where T : class, ICommandRequest
    {
        var reader = new ProtobufReader(body);
        T request = read(ref reader);
        if (reader.Failed) return Undecodable;
        return FindLostField(body, Encode(request), depth: 0) is { } path ? $"sets the unknown protobuf field {path}" : null;
    }

    /// <summary>Returns a command's body as this binary writes it.</summary>
    private ReadOnlySpan<byte> Encode<T>(T request)
        where T : class, ICommandRequest
    {
        _known.Reset();
        CommandCodec.Encode(request, _known);
        return _known.WrittenSpan[1..];
    }

    private static string? DescribeFields(IEnumerable<string> names) =>
        names.FirstOrDefault() is { } name ? $"sets the unknown field {GoText.Quote(name)}" : null;

    private static string? FindUnknownOperation(ICommandRequest request) => request switch
    {
        KvsRequest kv => Expect(kv.Op, s_kvWrites),
        TxnRequest transaction => transaction.Ops.Select(FindUnknownVerb).FirstOrDefault(static problem => problem is not null),
        SessionRequest session => Expect(session.Op, SessionRequest.Create, SessionRequest.Destroy),
        TombstoneRequest tombstone => Expect(tombstone.Op, TombstoneRequest.Reap),
        PreparedQueryRequest query =>
            Expect(query.Op, PreparedQueryRequest.Create, PreparedQueryRequest.Update, PreparedQueryRequest.Delete),
        LegacyAclRequest acl => Expect(
            acl.Op, LegacyAclRequest.Set, LegacyAclRequest.ForceSet, LegacyAclRequest.Delete, LegacyAclRequest.BootstrapInit,
            LegacyAclRequest.BootstrapNow),
        IntentionRequest intention => Expect(
            intention.Op, IntentionRequest.Create, IntentionRequest.Update, IntentionRequest.Delete,
            intention.Mutation is null ? IntentionRequest.DeleteAll : IntentionRequest.Upsert),
        CARequest ca => Expect(
            ca.Op, CARequest.SetRoots, CARequest.SetConfig, CARequest.SetRootsAndConfig, CARequest.SetProviderState,
            CARequest.DeleteProviderState, CARequest.IncrementSerial),
        CALeafRequest leaf => Expect(leaf.Op, CALeafRequest.IncrementIndex),
        ConfigEntryRequest entry => Expect(
            entry.Op, ConfigEntryRequest.Upsert, ConfigEntryRequest.UpsertCas, ConfigEntryRequest.UpsertWithStatusCas,
            ConfigEntryRequest.Delete, ConfigEntryRequest.DeleteCas),
        FederationStateRequest federation => Expect(federation.Op, FederationStateRequest.Upsert, FederationStateRequest.Delete),
        SystemMetadataRequest metadata => Expect(metadata.Op, SystemMetadataRequest.Upsert, SystemMetadataRequest.Delete),
        _ => null,
    };

    private static string? FindUnknownVerb(TxnOp op) => op switch
    {
        { Kv: { } kv } => Expect(kv.Verb, s_kvVerbs),
        { Session: { } session } => Expect(session.Verb, TxnVerbs.Delete),
        { Intention: { } intention } => Expect(intention.Op, IntentionRequest.Create, IntentionRequest.Update, IntentionRequest.Delete),
        _ => (op?.Node?.Verb ?? op?.Service?.Verb ?? op?.Check?.Verb) is { } verb ? Expect(verb, s_catalogVerbs) : null,
    };

    private static string? Expect(string operation, params ReadOnlySpan<string> known) =>
        known.Contains(operation) ? null : $"has the unknown operation {GoText.Quote(operation)}";

    /// <summary>Returns the numbers that lead to a field that is set in a message, but not after decoding and encoding it again.</summary>
    private static string? FindLostField(ReadOnlySpan<byte> original, ReadOnlySpan<byte> known, int depth)
    {
        var reader = new ProtobufReader(original);
        while (depth < MaxProtobufDepth && reader.ReadTag() is > 0 and var number)
        {
            ReadOnlySpan<byte> content = ReadContent(ref reader, out bool isSet), counterpart = default;
            var other = new ProtobufReader(known);
            bool isKnown = false, isEqual = false;
            while (!isEqual && other.ReadTag() is > 0 and var candidate)
            {
                ReadOnlySpan<byte> value = ReadContent(ref other, out _);
                if (candidate != number) continue;
                counterpart = value;
                (isKnown, isEqual) = (true, value.SequenceEqual(content));
            }

            if (isSet && !isKnown) return FormattableString.Invariant($"{number}");
            if (isKnown && !isEqual && FindLostField(content, counterpart, depth + 1) is { } path)
                return FormattableString.Invariant($"{number}.{path}");
        }

        return null;
    }

    /// <summary>Consumes a field. Protobuf omits zeros, so a number is always set. The default partition counts as unset.</summary>
    /// <returns>The content of a string or message; empty for a number.</returns>
    private static ReadOnlySpan<byte> ReadContent(scoped ref ProtobufReader reader, out bool isSet)
    {
        ProtobufReader attempt = reader;
        ReadOnlySpan<byte> content = attempt.ReadBytes();
        isSet = attempt.Failed || !(content.IsEmpty || content.SequenceEqual("default"u8));
        reader.Skip();
        return attempt.Failed ? default : content;
    }
}
