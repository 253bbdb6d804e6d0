using System.Buffers;
using System.IO.Pipelines;
using System.Text;

namespace Consul.Fast.Extensions;

/// <summary>An event, or a keep-alive comment, which has neither a type nor data but may have an ID.</summary>
internal readonly record struct StreamEvent(string? Type, string? Id, byte[] Data);

/// <summary>The data of an <c>error</c> event.</summary>
internal sealed record StreamError(string Error);

/// <summary>
/// Reads the agent's Server-Sent Events, whose data is always one line. Unlike the framework's parser, it limits their size, and
/// reports comments, which show that an idle connection is alive.
/// </summary>
internal sealed class EventReader(Stream stream, int lineBytesMax) : IDisposable
{
    private readonly PipeReader _pipe = PipeReader.Create(stream);

    /// <param name="onRead">Called whenever bytes have arrived.</param>
    /// <returns>Null at the end of the stream. An incomplete last event is discarded.</returns>
    /// <exception cref="InvalidDataException">A line is too long.</exception>
    public async ValueTask<StreamEvent?> ReadAsync(Action onRead, CancellationToken cancellation)
    {
        var result = new StreamEvent(null, null, []);
        long searched = 0;
        while (true)
        {
            ReadResult read = await _pipe.ReadAsync(cancellation).ConfigureAwait(false);
            onRead();
            ReadOnlySequence<byte> buffer = read.Buffer;
            SequencePosition? end = buffer.Slice(searched).PositionOf((byte)'\n');
            ReadOnlySequence<byte> line = buffer.Slice(0, end ?? buffer.End);
            if (line.Length > lineBytesMax) throw new InvalidDataException($"An event is larger than {lineBytesMax} bytes.");
            if (end is null)
            {
                if (read.IsCompleted) return null;
                searched = buffer.Length;
                _pipe.AdvanceTo(buffer.Start, buffer.End);
                continue;
            }

            bool isLast = line.IsEmpty;
            result = AddField(result, line);
            searched = 0;
            _pipe.AdvanceTo(buffer.GetPosition(1, end.Value));
            if (isLast) return result;
        }
    }

    public void Dispose() => _pipe.Complete();

    private static StreamEvent AddField(StreamEvent result, ReadOnlySequence<byte> line)
    {
        var reader = new SequenceReader<byte>(line);
        if (reader.IsNext("data: "u8, advancePast: true)) return result with { Data = reader.UnreadSequence.ToArray() };
        if (reader.IsNext("event: "u8, advancePast: true)) return result with { Type = Encoding.UTF8.GetString(reader.UnreadSequence) };
        if (reader.IsNext("id: "u8, advancePast: true)) return result with { Id = Encoding.UTF8.GetString(reader.UnreadSequence) };
        return result;
    }
}
