using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using CsCheck;

namespace Consul.Fast.Daemon.Tests.Rpc;

/// <summary>Checks that for any input, the request and reply decoders either fail or return a value, using bounded memory.</summary>
public sealed class WireFuzzTests
{
    /// <summary>
    /// The allocation budget per input byte for the objects, list slots and strings created by decoding and re-encoding. It is far below
    /// what trusting a declared length would allocate.
    /// </summary>
    private const long BytesPerInputByte = 4096;

    private const long FixedBytes = 64 * 1024;

    /// <summary>Longer bodies differ from shorter bodies only in their payload.</summary>
    private const int MaxSeedBytes = 4096;

    private static readonly byte[][] Seeds =
        [.. RecordedCall.All.SelectMany(static call => new[] { call.Request, call.Response }).Where(static b => b.Length is > 1 and < MaxSeedBytes)];

    private static readonly WireMethod[] Methods = [.. WireMethod.All.Values];

    private static readonly Gen<byte[]> Mutated = Gen
        .Select(Gen.Int[0, Seeds.Length - 1], Gen.Select(Gen.Int[0, MaxSeedBytes], Gen.Byte).Array[1, 6], Gen.Int[0, MaxSeedBytes])
        .Select(static (seed, changes, cut) =>
        {
            byte[] bytes = (byte[])Seeds[seed].Clone();
            foreach ((int position, byte value) in changes) bytes[position % bytes.Length] = value;
            return cut % 3 == 0 ? bytes[..(cut % bytes.Length)] : bytes;
        });

    private static readonly byte[] GreedyCodes = [0xdb, 0xdd, 0xdf, 0xc6, 0xda, 0xdc, 0xde, 0xc9];

    private static readonly string[] GreedyKeys = ["", "Nodes", "Services", "Ops", "Source", "Keys"];

    /// <summary>Headers that declare up to four billion items or bytes, both at the top level and as a field value.</summary>
    private static readonly Gen<byte[]> Greedy = Gen
        .Select(Gen.Int[0, GreedyCodes.Length - 1], Gen.Byte.Array[0, 40], Gen.Int[0, GreedyKeys.Length - 1])
        .Select(static (code, rest, field) =>
        {
            string key = GreedyKeys[field];
            byte[] greedy = [GreedyCodes[code], 0xff, 0xff, 0xff, .. rest];
            return key.Length == 0 ? greedy : [0x81, (byte)(0xa0 + key.Length), .. System.Text.Encoding.ASCII.GetBytes(key), .. greedy];
        });

    [Fact]
    public void Mutated_bodies_never_throw() => Mutated.Holds(Decode, rounds: 1500);

    [Fact]
    public void Random_bytes_never_throw() => Gen.Byte.Array[0, 200].Holds(Decode, rounds: 1500);

    [Fact]
    public void Declared_lengths_are_not_trusted() => Greedy.Holds(Decode, rounds: 1500);

    /// <summary>An unknown field is skipped regardless of its nesting depth.</summary>
    [Fact]
    public void Deep_nesting_is_handled_safely()
    {
        byte[] nested = [0x81, 0xa1, (byte)'x', .. Enumerable.Repeat((byte)0x91, 100_000), 0xc0];
        byte[] empty = [0x80];
        foreach (WireMethod method in Methods)
        {
            Assert.Equal(method.Request(empty), method.Request(nested));
            Assert.Equal(method.Response(empty), method.Response(nested));
        }
    }

    [Fact]
    public void Truncated_bodies_fail_at_every_position()
    {
        foreach (RecordedCall call in RecordedCall.All)
        {
            if (!WireMethod.All.TryGetValue(call.Method, out WireMethod? method)) continue;
            for (int i = 0; i < Math.Min(call.Request.Length, MaxSeedBytes); i++) Assert.Null(method.Request(call.Request[..i]));
            if (call.Error.Length > 0) continue;
            for (int i = 0; i < Math.Min(call.Response.Length, MaxSeedBytes); i++)
                Assert.Null(method.Response(call.Response[..i]));
        }
    }

    [Fact]
    public void Nil_is_accepted_in_every_position()
    {
        // Config entries are encoded inside byte strings, which are never nil.
        foreach ((_, WireMethod method) in WireMethod.All.Where(static pair => !pair.Key.StartsWith("ConfigEntry.", StringComparison.Ordinal)))
        {
            Assert.NotNull(method.Request([0xc0]));
            Assert.NotNull(method.Response([0xc0]));
        }

        foreach (RecordedCall call in RecordedCall.All)
        {
            if (!WireMethod.All.TryGetValue(call.Method, out WireMethod? method) || call.File == "err-bad-body.hex") continue;
            foreach (byte[] bytes in NilVariants.Create(call.Request)) Assert.NotNull(method.Request(bytes));
            if (call.Error.Length > 0) continue;
            foreach (byte[] bytes in NilVariants.Create(call.Response)) Assert.NotNull(method.Response(bytes));
        }
    }

    private static void Decode(byte[] body)
    {
        foreach (WireMethod method in Methods)
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            method.Request(body);
            method.Response(body);
            Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, FixedBytes + (body.Length * BytesPerInputByte));
        }

        KeyRequestReader.TryReadInto(body, new KeyRequest());
    }
}
