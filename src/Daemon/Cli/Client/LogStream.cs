namespace Consul.Fast.Daemon.Cli.Client;

/// <summary>Streams an agent's log, starting at the time of the request.</summary>
internal static class LogStream
{
    private const int ChunkSize = 16 * 1024;

    /// <summary>Delivers log data as it arrives, until the agent closes the stream. A chunk may end in the middle of a line.</summary>
    /// <param name="level">The minimum log level, or empty for the agent's default.</param>
    /// <param name="take">Receives each chunk. Returns false to stop streaming.</param>
    /// <exception cref="OperationCanceledException">The caller cancelled.</exception>
    public static Task<Reply> MonitorAsync(
        this ConsulClient client, string level, bool json, Func<ReadOnlyMemory<byte>, bool> take, CancellationToken cancellation)
    {
        QueryText query = new QueryText().AddIf(level.Length > 0, "loglevel", level).AddIf(json, "logjson", "true");
        return client.StreamAsync("/v1/agent/monitor", query, Consume, cancellation);

        async Task Consume(HttpResponseMessage response)
        {
            Stream lines = await response.Content.ReadAsStreamAsync(cancellation);
            var chunk = new byte[ChunkSize];
            while (await ReadAsync(lines, chunk, cancellation) is > 0 and int length)
            {
                if (!take(chunk.AsMemory(0, length))) return;
            }
        }
    }

    /// <summary>
    /// Reads a chunk. Treats an I/O error as the end of the stream, because a crashed agent does not finish its response.
    /// </summary>
    private static async Task<int> ReadAsync(Stream lines, byte[] chunk, CancellationToken cancellation)
    {
        try
        {
            return await lines.ReadAsync(chunk, cancellation);
        }
        catch (IOException)
        {
            return 0;
        }
    }
}
