using Consul.Fast.Fuzz.Targets.Agent;

namespace Consul.Fast.Fuzz.Targets;

/// <summary>All targets. Creating them must not run any code of the product.</summary>
internal static class TargetList
{
    private static readonly FuzzTarget[] All =
    [
        new AgentTarget("http", 30, RequestSeeds.ReadHttp),
        new AgentTarget("rpc", 15, RequestSeeds.ReadRpcs),
        new AgentTarget("ports", 6, RequestSeeds.ReadPorts),
        new ParserTarget("commands", 5, StateTargets.ApplyCommands, StateTargets.ReadCommandSeeds),
        new ParserTarget("snapshot", 5, StateTargets.Restore, StateTargets.ReadStateSeeds),
        new ParserTarget("archive", 1, StateTargets.ReadArchive, StateTargets.ReadArchiveSeeds),
        new ParserTarget("boltdb", 1, ImportTargets.ReadBolt, ImportTargets.ReadBoltSeeds),
        new ParserTarget("wal", 1, ImportTargets.ReadSegment, ImportTargets.ReadSegmentSeeds),
        new ParserTarget("replay", 2, ImportTargets.Replay, ImportTargets.ReadReplaySeeds),
        new ParserTarget("config", 4, TextParsers.LoadConfig, TextParsers.ReadConfigSeeds),
        new ParserTarget("acl-rules", 1, TextParsers.ParseRules, TextParsers.ReadRuleSeeds),
        new ParserTarget("filter", 1, TextParsers.CompileFilter, TextParsers.ReadFilterSeeds),
        new ParserTarget("regex", 1, TextParsers.MatchRegex, TextParsers.ReadRegexSeeds),
        new ParserTarget("text", 2, TextParsers.ParseFormats, TextParsers.ReadFormatSeeds),
        new ParserTarget("rpc-codecs", 2, RpcCodecs.Decode, RpcCodecs.ReadSeeds),
        new ParserTarget("raft", 1, WireParsers.DecodeRaft, WireParsers.ReadRaftSeeds),
        new ParserTarget("gossip", 1, GossipParsers.Decode, GossipParsers.ReadSeeds),
        new ParserTarget("dns", 1, WireParsers.DecodeDns, WireParsers.ReadDnsSeeds),
        new ParserTarget("grpc", 1, WireParsers.DecodeGrpc, WireParsers.ReadGrpcSeeds),
    ];

    public static string[] Names { get; } = [.. All.Select(static target => target.Name)];

    public static FuzzTarget Find(string name) =>
        Array.Find(All, target => target.Name == name) ?? throw new ArgumentException($"there is no target named {name}");
}
