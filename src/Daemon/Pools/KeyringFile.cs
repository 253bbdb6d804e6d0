using System.Collections.Immutable;
using System.Text.Json;
using Consul.Fast.Daemon.Files;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Gossip.Wire.Security;
using Consul.Fast.Net;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Platform;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Net.Text;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Pools;

/// <summary>
/// Persists a pool's gossip keys as a JSON array of base64 strings, primary key first. A single background task writes the changes in
/// order, so the pool's event loop never waits for the disk. A failed write is retried until it succeeds.
/// </summary>
internal sealed class KeyringFile(string path, ILogger logger, TimeProvider time) : IAsyncDisposable
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(5);
    private static readonly JsonWriterOptions Indented = new() { Indented = true, NewLine = "\n" };

    private readonly Lock _gate = new();
    private readonly WorkQueue _writes = new("keyring-file");
    private readonly CancellationTokenSource _stop = new();
    private ImmutableArray<GossipKey>? _next;
    private Task _writing = Task.CompletedTask;
    private bool _isWriting;

    /// <summary>Creates the file, on one line.</summary>
    /// <exception cref="IOException">The file cannot be written.</exception>
    public static void Create(string path, params ImmutableArray<GossipKey> keys)
    {
        PlatformFiles.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(path))!);
        AtomicFile.Write(path, Format(keys, default), durable: true);
    }

    /// <summary>Reads the keys from a file. Returns null and an error if they are unusable.</summary>
    public static Keyring? Read(string path, out string error)
    {
        ReadOnlyMemory<byte> content;
        try
        {
            content = TextFile.ReadUtf8(path);
        }
        catch (Exception e) when (GoErrors.IsFileError(e))
        {
            error = GoErrors.File(Directory.Exists(path) ? "read" : "open", path, e);
            return null;
        }

        error = "";
        if (!JsonInput.TryParseWhole(content, out JsonElement root, out error)) return null;
        if (root.ValueKind is not (JsonValueKind.Array or JsonValueKind.Null))
        {
            error = $"json: cannot unmarshal {Name(root)} into Go value of type []string";
            return null;
        }

        var keys = new List<GossipKey>();
        foreach (JsonElement item in root.ValueKind == JsonValueKind.Array ? [.. root.EnumerateArray()] : Array.Empty<JsonElement>())
        {
            if (item.ValueKind is not (JsonValueKind.String or JsonValueKind.Null))
            {
                error = $"json: cannot unmarshal {Name(item)} into Go value of type string";
                return null;
            }

            if (Decode(item.GetString() ?? "", out error) is not { } key) return null;
            keys.Add(key);
        }

        if (keys.Count == 0) error = $"no keys present in keyring: {path}";
        return keys.Count == 0 ? null : new Keyring([.. keys]);
    }

    /// <summary>Decodes a base64 key. Returns null and an error if it is malformed.</summary>
    public static GossipKey? Decode(string text, out string error)
    {
        if (!JsonBase64.TryDecode(text, out byte[] bytes, out error)) return null;
        if (GossipKey.TryFrom(bytes, out GossipKey? key)) return key;
        error = Keyring.GetText(KeyringResult.WrongSize);
        return null;
    }

    /// <summary>Schedules the keyring to be written. Does not block; called on the pool's event loop.</summary>
    public void Save(Keyring ring)
    {
        lock (_gate)
        {
            _next = ring.Keys;
            if (_isWriting) return;
            _isWriting = true;
            _writing = Task.Run(() => BackgroundTask.SuperviseAsync("keyring file", _ => WriteAllAsync(), time, logger, _stop.Token));
        }
    }

    /// <summary>Flushes any pending write.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        Task writing;
        lock (_gate) writing = _writing;
        await writing.ConfigureAwait(false);
        _stop.Dispose();
    }

    private async Task WriteAllAsync()
    {
        while (Take() is { } keys)
        {
            // A write that began before the shutdown gets one more attempt.
            bool isLastAttempt = _stop.IsCancellationRequested;
            try
            {
                if (await _writes.RunAsync(() => TryWrite(keys)).ConfigureAwait(false) || isLastAttempt) continue;
            }
            catch
            {
                // The restarted loop writes these keys, unless newer keys have arrived.
                lock (_gate) _next ??= keys;
                throw;
            }

            await Task.Delay(RetryDelay, time, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            lock (_gate) _next ??= keys;
        }
    }

    private ImmutableArray<GossipKey>? Take()
    {
        lock (_gate)
        {
            ImmutableArray<GossipKey>? keys = _next;
            _next = null;
            _isWriting = keys is not null;
            return keys;
        }
    }

    private bool TryWrite(ImmutableArray<GossipKey> keys)
    {
        try
        {
            // If the file is a symlink, replace its target.
            string target = File.ResolveLinkTarget(path, returnFinalTarget: true)?.FullName ?? path;
            AtomicFile.Write(target, Format(keys, Indented), durable: true);
            return true;
        }
        catch (Exception e) when (GoErrors.IsFileError(e))
        {
            logger.KeyringNotWritten(path, GoErrors.Reason(e, path));
            return false;
        }
    }

    private static byte[] Format(ImmutableArray<GossipKey> keys, JsonWriterOptions options)
    {
        using var buffer = new MemoryStream();
        using (var writer = new Utf8JsonWriter(buffer, options with { Encoder = GoJsonEncoder.Instance }))
        {
            writer.WriteStartArray();
            foreach (GossipKey key in keys) writer.WriteStringValue(key.ToBase64());
            writer.WriteEndArray();
        }

        return buffer.ToArray();
    }

    private static string Name(JsonElement element) => element.ValueKind switch
    {
        JsonValueKind.Object => "object",
        JsonValueKind.Array => "array",
        JsonValueKind.String => "string",
        JsonValueKind.Number => "number",
        _ => "bool",
    };
}
