using System.IO.Pipelines;
using System.Buffers;
using Consul.Fast.Daemon.Http.Direct;
using CsCheck;

namespace Consul.Fast.Daemon.Tests.Http.Direct;

public sealed class ResumedTransportTests
{
    /// <summary>The reader sees all bytes in order, no matter how much it consumes and examines in each step.</summary>
    [Fact]
    public void Reader_gets_the_buffered_prefix_and_then_the_rest() =>
        Gen.Select(Gen.Byte.Array[1, 40], Gen.Byte.Array[0, 40].Array[0, 4], Gen.Int[0, 1000]).Holds((beginning, parts, seed) =>
        {
            var random = new Random(seed);
            var rest = new Pipe();
            PipeReader reader = new ResumedTransport(beginning, new Duplex(rest)).Input;
            var seen = new List<byte>();
            foreach (byte[] part in parts)
            {
                Read(reader, seen, random);
                rest.Writer.Write(part);
                rest.Writer.FlushAsync().AsTask().GetAwaiter().GetResult();
            }

            rest.Writer.Complete();
            while (Read(reader, seen, random))
            {
                // Drain the reader.
            }

            Assert.Equal([.. beginning, .. parts.SelectMany(static part => part)], seen);
        });

    /// <returns>False at the end of the stream.</returns>
    private static bool Read(PipeReader reader, List<byte> seen, Random random)
    {
        if (!reader.TryRead(out ReadResult result)) return true;
        long consumed = random.NextInt64(result.Buffer.Length + 1);
        bool isLast = result.IsCompleted && consumed == result.Buffer.Length;
        seen.AddRange(result.Buffer.Slice(0, consumed).ToArray());
        bool checksAll = random.Next(2) == 0;
        SequencePosition end = result.Buffer.GetPosition(consumed);
        reader.AdvanceTo(end, checksAll ? result.Buffer.End : end);
        return !isLast;
    }

    private sealed record Duplex(Pipe Pipe) : IDuplexPipe
    {
        public PipeReader Input => Pipe.Reader;

        public PipeWriter Output => throw new InvalidOperationException("nothing is written");
    }
}
