using System.Text.Json;

namespace Consul.Fast.Daemon.Tests.Mesh;

/// <summary>A write recorded on a Consul server, and the blocking queries that it woke.</summary>
internal sealed record RecordedWrite(string Name, HttpMethod Method, string Target, string Body, IReadOnlyList<string> Woke)
{
    private static readonly JsonElement s_file =
        JsonElement.Parse(File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Vectors/mesh/wakeups.json")));

    /// <summary>The queries that were blocking during each write.</summary>
    public static IEnumerable<string> Reads => s_file.GetProperty("endpoints").EnumerateArray().Select(static path => path.GetString()!);

    public static IEnumerable<RecordedWrite> All =>
        from write in s_file.GetProperty("writes").EnumerateArray()
        let request = write.GetProperty("request")
        select new RecordedWrite(
            write.GetProperty("write").GetString()!, new HttpMethod(request.GetProperty("method").GetString()!),
            request.GetProperty("path").GetString()!, request.GetProperty("body").ToString(),
            [.. write.GetProperty("woke_within_3s").EnumerateObject().Select(static read => read.Name)]);

    public static string Waiting(string path, ulong index) => $"{path}{(path.Contains('?') ? '&' : '?')}index={index}&wait=60s";
}
