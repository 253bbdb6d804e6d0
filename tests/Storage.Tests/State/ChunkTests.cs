using System.Buffers;
using System.Text;
using Consul.Fast.Consensus;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.State;
using CsCheck;

namespace Consul.Fast.Storage.Tests.State;

/// <summary>Compares a state store that receives arbitrarily chunked commands with one that receives the whole commands.</summary>
public sealed class ChunkTests
{
    private const int Operations = 4;

    /// <summary>Unknown protobuf fields: a length-delimited field, a fixed-width number, and nested groups.</summary>
    private static readonly byte[][] s_unknown = [[], [0x2a, 1, 7], [0x3d, 1, 2, 3, 4], [0x33, 0x08, 1, 0x3b, 0x3c, 0x34]];

    private static readonly Gen<(int Action, int Operation, int Piece, int Extra)> s_step =
        Gen.Select(Gen.Int[0, 19], Gen.Int[0, Operations - 1], Gen.Int[0, Operations - 1], Gen.Int[0, 3]);

    [Fact]
    public void Chunks_in_any_order_are_reassembled() => s_step.Array[0, 150].Holds(
        static steps =>
        {
            using var run = new Run();
            foreach ((int action, int operation, int piece, int extra) in steps) run.Step(action, operation, piece, extra);
            run.Compare();
        },
        rounds: 200);

    [Fact]
    public void A_reassembled_command_may_itself_be_a_chunk()
    {
        using var fixture = new StateFixture();
        byte[] whole = GetCommand("k", "v");
        Assert.Null(fixture.ApplyRaw(whole[..9], Header(1, 0, 2)));
        byte[] inner = Header(1, 1, 2);
        Assert.Null(fixture.ApplyRaw(whole[9..12], [.. Header(2, 0, 2), 0x22, (byte)inner.Length, .. inner]));
        Assert.IsType<ChunkedResult>(fixture.ApplyRaw(whole[12..], [.. Header(2, 1, 2), 0x22, (byte)inner.Length, .. inner]));
        Assert.Equal("v"u8, fixture.Get("k")!.Value!);
    }

    [Theory]
    [InlineData("08")]
    [InlineData("0801")]
    [InlineData("080110021802")]
    [InlineData("000118021001")]
    [InlineData("08011802330801")]
    [InlineData("0801180234")]
    [InlineData("08011802220500")]
    public void Malformed_chunk_headers_are_rejected_and_change_nothing(string header)
    {
        using var fixture = new StateFixture();
        byte[] before = fixture.Snapshot();
        Assert.IsType<ApplyError>(fixture.ApplyRaw([1], Convert.FromHexString(header)));
        Assert.Equal(before, fixture.Snapshot());
    }

    [Fact]
    public void A_failed_batch_leaves_pending_chunks_unchanged()
    {
        using var fixture = new StateFixture();
        byte[] whole = GetCommand("k", "v");
        fixture.ApplyRaw(whole[..9], Header(1, 0, 2));
        byte[] before = fixture.Snapshot();
        LogEntry[] batch =
        [
            new(2, 1, EntryType.Command, whole.AsMemory(9), Header(1, 1, 2)), new(3, 1, EntryType.Command, new byte[] { 99 }),
        ];
        Assert.Throws<FatalApplyException>(() => fixture.Store.Apply(batch, new object?[2]));
        Assert.Equal(before, fixture.Snapshot());
    }

    private static byte[] GetCommand(string key, string value)
    {
        var output = new ArrayBufferWriter<byte>();
        CommandCodec.Encode(new KvsRequest { Op = KvsOp.Set, DirEnt = StateFixture.Entry(key, value) }, output);
        return output.WrittenSpan.ToArray();
    }

    private static byte[] Header(byte operation, byte sequence, byte count) => [8, operation, 16, sequence, 24, count];

    private sealed class Run : IDisposable
    {
        private readonly StateFixture _fixture = new();
        private readonly StateFixture _plain = new();
        private readonly Dictionary<int, byte[]?[]> _pieces = [];
        private readonly int[] _attempts = new int[Operations];
        private ulong _term = 1;

        /// <summary>Applies one entry, changes the term or restarts. Operation n has n + 1 chunks.</summary>
        public void Step(int action, int operation, int piece, int extra)
        {
            switch (action)
            {
                case 0:
                    _term++;
                    _pieces.Clear();
                    break;
                case 1:
                    _fixture.Store.Restore(new MemoryStream(_fixture.Snapshot()));
                    break;
                case 2:
                    _fixture.Kv(KvsOp.Set, "plain", $"{_fixture.Index}");
                    _plain.Kv(KvsOp.Set, "plain", $"{_plain.Index}");
                    break;
                default:
                    AddPiece(operation, piece % (operation + 1), isEmpty: action == 3, s_unknown[extra]);
                    break;
            }
        }

        /// <summary>Compares all records except pending chunks.</summary>
        public void Compare() => Assert.Equal(GetRecords(_plain), GetRecords(_fixture));

        public void Dispose()
        {
            _fixture.Dispose();
            _plain.Dispose();
        }

        private static IEnumerable<string> GetRecords(StateFixture fixture) =>
            from record in StateStreamText.Format(fixture.Snapshot())
            where record.Type != CommandType.ChunkingState
            select record.Text;

        private void AddPiece(int operation, int piece, bool isEmpty, byte[] unknown)
        {
            byte[] whole = GetCommand($"k{operation}", $"attempt {_attempts[operation]}");
            int count = operation + 1;
            byte[] data = isEmpty ? [] : whole[(piece * whole.Length / count)..((piece + 1) * whole.Length / count)];
            byte[]?[] pieces = _pieces.TryGetValue(operation, out byte[]?[]? known) ? known : _pieces[operation] = new byte[]?[count];
            pieces[piece] = data;
            byte[] header = [.. unknown, .. Header((byte)(operation + 1), (byte)piece, (byte)count)];
            object? result = _fixture.ApplyRaw(data, header, _term);
            if (pieces.Any(static part => part is null or []))
            {
                Assert.Null(result);
                _plain.Index++;
                return;
            }

            Assert.Equal(Encoding.UTF8.GetString(whole), Encoding.UTF8.GetString([.. pieces.SelectMany(static part => part!)]));
            Assert.Equal(_plain.ApplyRaw(whole), Assert.IsType<ChunkedResult>(result).Value);
            _pieces.Remove(operation);
            _attempts[operation]++;
        }
    }
}
