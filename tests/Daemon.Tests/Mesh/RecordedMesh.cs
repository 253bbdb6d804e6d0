using System.Text;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Tests;

namespace Consul.Fast.Daemon.Tests.Mesh;

/// <summary>
/// A server with the state that the recorded Consul server had at a given log index. Replayed requests must return byte-identical
/// responses, including indexes, so all other intervening writes are applied from the recorded log.
/// </summary>
internal sealed class RecordedMesh : IAsyncDisposable
{
    /// <summary>The headers to compare in addition to the X-Consul headers.</summary>
    private static readonly string[] s_reported = ["Allow", "Content-Type"];

    private RecordedMesh(TestServer server) => Server = server;

    public TestServer Server { get; }

    /// <param name="after">The index of the last log entry to apply, or 0 for an empty server.</param>
    public static async Task<RecordedMesh> StartAsync(ulong after, TimeProvider? time = null)
    {
        TestServer server = await TestServer.StartAsync(new HttpOptions { Acl = new() { Enabled = true, DefaultPolicy = "allow" } }, time: time, isEmpty: true);
        // The recorded server is Consul 1.10, so no write may raise the state level or enable virtual IPs.
        server.FindLevelTags = static _ => null;
        var mesh = new RecordedMesh(server);
        mesh.Follow(after);
        return mesh;
    }

    /// <summary>Applies the recorded server's log entries up to the given index.</summary>
    public void Follow(ulong index)
    {
        LogEntry[] missed = [.. RecordedCluster.MeshLog.Where(
            entry => entry.Type == EntryType.Command && entry.Index > Server.Raft.LastIndex && entry.Index <= index)];
        if (missed.Length > 0) Server.Store.Apply(missed, new object?[missed.Length]);
        Server.Raft.LastIndex = Math.Max(Server.Raft.LastIndex, index);
    }

    /// <summary>Replays the requests in a file.</summary>
    /// <param name="isRequested">Selects the requests to replay. Null selects all of them.</param>
    /// <param name="equalized">Removes the parts of a response that are allowed to differ.</param>
    /// <param name="rewrite">Changes a recorded request that is deliberately handled differently.</param>
    /// <returns>The number of requests replayed.</returns>
    public async Task<int> ReplayAsync(
        string file, Func<MeshExchange, bool>? isRequested = null, Func<string, string>? equalized = null, Func<MeshExchange, MeshExchange>? rewrite = null)
    {
        int requestCount = 0;
        foreach (MeshExchange recorded in MeshExchange.Read(file).Select(each => rewrite?.Invoke(each) ?? each))
        {
            if (isRequested is not null && !isRequested(recorded)) continue;
            if (recorded.Method != "GET") FollowToNextChange();
            string expected = Shown(recorded), actual = Shown(recorded, await QueryAsync(recorded));
            Assert.Equal(equalized?.Invoke(expected) ?? expected, equalized?.Invoke(actual) ?? actual);
            requestCount++;
        }

        return requestCount;
    }

    /// <summary>Applies the recorded log up to, but not including, the next user write, which the caller then replays.</summary>
    public void FollowToNextChange()
    {
        LogEntry? next = RecordedCluster.MeshLog.FirstOrDefault(entry => entry.Index > Server.Raft.LastIndex && IsOfUsers(entry));
        if (next is { Index: > 0 }) Follow(next.Index - 1);
    }

    public Task<Reply> QueryAsync(MeshExchange recorded) => Server.SendAsync(
        new HttpMethod(recorded.Method), recorded.Target, recorded.Body is null ? null : Encoding.UTF8.GetBytes(recorded.Body));

    public ValueTask DisposeAsync() => Server.DisposeAsync();

    /// <summary>Formats a response as a single string: status, headers and body.</summary>
    public static string Shown(MeshExchange recorded) =>
        Shown(recorded, recorded.Status, name => recorded.Headers.GetValueOrDefault(name), recorded.Headers.Keys, recorded.Response);

    /// <inheritdoc cref="Shown(MeshExchange)"/>
    public static string Shown(MeshExchange recorded, Reply reply) => Shown(
        recorded, reply.Status, name => name == "Content-Type" ? reply.ContentHeaders.ContentType?.ToString() : reply.GetHeader(name),
        reply.Headers.Select(static header => header.Key), reply.Body);

    private static string Shown(
        MeshExchange recorded, int status, Func<string, string?> header, IEnumerable<string> names, string body)
    {
        IEnumerable<string> shown = names.Where(static name => name.StartsWith("X-Consul-", StringComparison.OrdinalIgnoreCase))
            .Concat(s_reported).Order(StringComparer.OrdinalIgnoreCase);
        string headers = string.Concat(shown.Select(name => header(name) is { } value ? $"{name.ToLowerInvariant()}: {value}\n" : ""));
        return $"{recorded.Location}: {recorded.Method} {recorded.Target} {recorded.Body}\n{status}\n{headers}{body}";
    }

    private static bool IsOfUsers(LogEntry entry) => entry.Type == EntryType.Command && entry.Data.Length > 0
        && (CommandType)entry.Data.Span[0] is CommandType.ConfigEntry or CommandType.Intention;
}
