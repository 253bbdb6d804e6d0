using System.Buffers;
using System.Text;
using System.Text.Json;
using Consul.Fast.Consensus;
using Consul.Fast.Net.Protobuf;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Inspection;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.State.Downgrade;
using CsCheck;

namespace Consul.Fast.Storage.Tests.State;

/// <summary>Tests the logs and snapshots of two peered Consul 1.16 clusters. East is the acceptor; west dials, and imports from east.</summary>
public sealed class RecordedPeeringTests : IDisposable
{
    private const string StreamSecret = "4028b01d-75b3-b313-9b3b-61adbc6dde63";

    private static readonly byte[] s_west = ReadState("west");

    private static readonly byte[][] s_commands =
    [
        .. ReadCommands("east").Concat(ReadCommands("west")).Select(static entry => entry.Data.ToArray())
            .Where(static command => IsPeering((CommandType)command[0])),
    ];

    private readonly StateFixture _fixture = new();

    public void Dispose() => _fixture.Dispose();

    [Theory]
    [InlineData("east", 176)]
    [InlineData("west", 239)]
    public void Log_gives_the_peerings_and_imports_of_the_snapshot(string cluster, ulong snapshotIndex)
    {
        using var restored = new StateFixture();
        restored.Store.Restore(new MemoryStream(ReadState(cluster)));
        Assert.All(ReadCommands(cluster).Where(entry => entry.Index <= snapshotIndex), Apply);
        Assert.Equal(GetPeeringRecords(ReadState(cluster)), GetPeeringRecords(_fixture.Snapshot()));
        foreach (string peer in (string[])["", "east", "west"])
        {
            ClusterState expected = restored.State.ImportedFrom(peer), replayed = _fixture.State.ImportedFrom(peer);
            Assert.Equal(expected.DescribeInstances(), replayed.DescribeInstances());
            Assert.Equal(expected.Counts(), replayed.Counts());
            if (peer.Length > 0) Assert.Equal(expected.DumpIndex, replayed.DumpIndex);
        }

        Assert.All(ReadCommands(cluster).Where(entry => entry.Index > snapshotIndex), Apply);

        void Apply(LogEntry entry)
        {
            var result = new object?[1];
            _fixture.Store.Apply([entry], result);
            bool concernsPeer = IsPeering((CommandType)entry.Data.Span[0]) || entry.Data.Span.IndexOf([.. "PeerName"u8, (byte)0xa4]) > 0;
            Assert.False(concernsPeer && result[0] is ApplyError or TxnResponse { Errors: not null }, $"entry {entry.Index}: {result[0]}");
        }
    }

    [Fact]
    public void Commands_are_encoded_with_the_bytes_of_Consul()
    {
        Assert.Equal(6, s_commands.DistinctBy(static command => command[0]).Count());
        Assert.All(s_commands, static command => Assert.Equal(command, Transcode(command)));
    }

    [Theory]
    [InlineData("east")]
    [InlineData("west")]
    public void Snapshot_is_restored_and_saved_without_loss(string cluster)
    {
        byte[] recorded = ReadState(cluster);
        ScratchState original = ScratchState.Restore(new MemoryStream(recorded));
        Assert.Empty(original.Warnings);
        Assert.Equal(ClusterPeering.Feature, original.Level);
        _fixture.Store.Restore(new MemoryStream(recorded));
        byte[] saved = _fixture.Snapshot();
        Assert.Equal(GetPeeringRecords(recorded), GetPeeringRecords(saved));
        // A restore adds index rows for the local services, which Consul 1.16 has under other names.
        Assert.Equal(
            GetRecords(recorded, CommandType.Index).Order(),
            GetRecords(saved, CommandType.Index).Where(static row => !row.Contains("\"service.", StringComparison.Ordinal)).Order());
        Assert.Equal(GetRecords(recorded, CommandType.ServiceVirtualIp).Order(), GetRecords(saved, CommandType.ServiceVirtualIp).Order());
        Assert.Equal(0, StateComparison.Compare(original, ScratchState.Restore(new MemoryStream(saved))).Count);
    }

    [Fact]
    public void Restored_dialer_has_its_secret_and_imports_and_a_reconnect_writes_nothing()
    {
        _fixture.Store.Restore(new MemoryStream(s_west));
        ClusterPeering peering = _fixture.State.Peering("east", null).Value!;
        Assert.Equal(StreamSecret, _fixture.State.PeeringSecrets(peering.Id, null)!.Active);
        ClusterState east = _fixture.State.ImportedFrom("east");
        Assert.Equal(173ul, east.CheckServiceNodes("web", null).Index);
        Assert.Equal("tcp", Assert.Single(east.CheckConnectServiceNodes("native", null).Value).Service.Connect.PeerMeta!.Protocol);
        Assert.Equal("240.0.0.6", _fixture.State.GetVirtualIps("native", null, "east").Value!.Automatic);
        Assert.Empty(_fixture.Import("east", batch => Assert.All(
            east.Services(null).Value,
            each => Assert.Null(batch.ReplaceService(each.Service, [.. east.CheckServiceNodes(each.Service, null).Value.Select(Send)])))));

        static CheckServiceNode Send(CheckServiceNode instance)
        {
            var writer = new ProtobufWriter();
            CheckServiceNodeProtobuf.Write(writer, instance);
            var reader = new ProtobufReader(writer.Written);
            return CheckServiceNodeProtobuf.Read(ref reader);
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void Snapshot_for_a_lower_level_has_nothing_of_peers(int level)
    {
        using var lowered = new DowngradedState(new MemoryStream(s_west), level);
        using var state = new MemoryStream();
        lowered.CopyTo(state);
        Assert.Contains("skipped 1 peerings that need state level 3", lowered.Warnings);
        Assert.InRange(SnapshotLevel.Measure(new MemoryStream(state.ToArray())).Highest.Level, 0, level);
        Assert.Empty(GetPeeringRecords(state.ToArray()));
        _fixture.Store.Restore(new MemoryStream(s_west));
        string[] local = _fixture.State.DescribeInstances();
        _fixture.Store.Restore(new MemoryStream(state.ToArray()));
        Assert.Equal(local, _fixture.State.DescribeInstances());
        Assert.Empty(_fixture.State.ImportingPeers(null));
        Assert.DoesNotContain(_fixture.State.PreparedQueries(null).Value, static query => query.Name == "direct");
    }

    [Fact]
    public void Inspection_covers_peerings_and_imports_but_shows_no_secret()
    {
        ScratchState before = ScratchState.Restore(new MemoryStream(s_west));
        Assert.Contains(new("imported nodes", 4), before.Count());
        _fixture.Store.Restore(new MemoryStream(s_west));
        _fixture.Index = 300;
        ClusterPeering peering = _fixture.State.Peering("east", null).Value!;
        _fixture.Write(new PeeringWriteRequest(peering with { PeerId = "new" }, PeeringSecretsRequest.Establish(peering.Id, "other")));
        _fixture.Import("east", "remote");
        Assert.Equal(
            [
                $"peering \"east\": PeerID \"{peering.PeerId}\" and \"new\"", $"peering secret \"{peering.Id}\": Active differs",
                "node \"n3\" of peer east: ", "service \"remote on n3\" of peer east: ",
            ],
            StateComparison.Compare(before, ScratchState.Restore(new MemoryStream(_fixture.Snapshot())), ignoreIndexes: true).Shown
                .Select(static difference => $"{difference.Record}: {string.Join(", ", difference.Fields)}"));

        var records = new RecordStream(new MemoryStream(s_west));
        var output = new ArrayBufferWriter<byte>();
        records.ReadObject();
        while (records.TryReadByte(out byte type))
        {
            using var json = new Utf8JsonWriter(output);
            RawRecordJson.Write(json, (CommandType)type, records.ReadObject());
        }

        string decoded = Encoding.UTF8.GetString(output.WrittenSpan);
        Assert.Contains($$"""{"Active":"\u003Chidden\u003E","Establishment":"","PeerID":"{{peering.Id}}","Pending":""}""", decoded, StringComparison.Ordinal);
        Assert.DoesNotContain(StreamSecret, decoded, StringComparison.Ordinal);
    }

    /// <summary>A command that decodes must apply without an exception, survive a snapshot, and have a stable encoding.</summary>
    [Fact]
    public void Mutated_commands_are_malformed_or_harmless() => Gen
        .Select(Gen.Int[0, s_commands.Length - 1], Gen.Select(Gen.Int[0, 120], Gen.Byte).Array[0, 3], Gen.Int[0, 4096])
        .Holds((seed, changes, cut) =>
        {
            byte[] command = [.. s_commands[seed]];
            foreach ((int position, byte value) in changes) command[1 + (position % (command.Length - 1))] = value;
            if (cut % 5 == 0) command = command[..(1 + (cut % (command.Length - 1)))];
            if (Transcode(command) is not { } encoded)
            {
                Assert.Throws<FatalApplyException>(() => _fixture.ApplyRaw(command));
                return;
            }

            Assert.Equal(encoded, Transcode(encoded));
            Assert.True(_fixture.ApplyRaw(command) is null or ApplyError);
            if (cut % 50 != 1) return;
            byte[] saved = _fixture.Snapshot();
            _fixture.Store.Restore(new MemoryStream(saved));
            Assert.Equal(saved, _fixture.Snapshot());
        }, rounds: 1500);

    [Fact]
    public void Mutated_snapshots_throw_only_InvalidDataException() => Gen.Select(Gen.Int[0, 8600], Gen.Byte).Holds(static (offset, value) =>
    {
        // The imports are at the start of the stream, and their indexes and the peering records at its end.
        byte[] state = [.. s_west];
        state[offset < 5000 ? offset : state.Length - 1 - (offset - 5000)] = value;
        Assert.True(Record.Exception(() => SnapshotReader.Read(new MemoryStream(state))) is null or InvalidDataException);
    }, rounds: 150);

    private static bool IsPeering(CommandType type) => type is >= CommandType.PeeringWrite and <= CommandType.PeeringSecrets;

    private static byte[] ReadState(string cluster) => RecordedCluster.ReadState($"peering-{cluster}.snap");

    private static IEnumerable<LogEntry> ReadCommands(string cluster) =>
        RecordedCluster.ReadLog($"peering-log-{cluster}.jsonl.gz").Where(static entry => entry.Type == EntryType.Command);

    private static List<(CommandType Type, string Text)> GetPeeringRecords(byte[] state) =>
        StateStreamText.Format(state).FindAll(static record => IsPeering(record.Type));

    private static IEnumerable<string> GetRecords(byte[] state, CommandType type) =>
        StateStreamText.Format(state).Where(record => record.Type == type).Select(static record => record.Text);

    /// <summary>Decodes a command and encodes it again. Returns null if it is malformed.</summary>
    private static byte[]? Transcode(byte[] command)
    {
        return (CommandType)command[0] switch
        {
            CommandType.PeeringWrite => Encode(PeeringRequestProtobuf.ReadWrite),
            CommandType.PeeringDelete => Encode(PeeringRequestProtobuf.ReadDelete),
            CommandType.PeeringTerminate => Encode(PeeringRequestProtobuf.ReadTerminate),
            CommandType.TrustBundleWrite => Encode(PeeringRequestProtobuf.ReadBundleWrite),
            CommandType.TrustBundleDelete => Encode(PeeringRequestProtobuf.ReadBundleDelete),
            _ => Encode(PeeringRequestProtobuf.ReadSecrets),
        };

        byte[]? Encode<T>(ProtobufParts.PartReader<T> read)
            where T : class, ICommandRequest
        {
            var reader = new ProtobufReader(command.AsSpan(1));
            var output = new ArrayBufferWriter<byte>();
            CommandCodec.Encode(read(ref reader), output);
            return reader.Failed ? null : output.WrittenSpan.ToArray();
        }
    }
}
