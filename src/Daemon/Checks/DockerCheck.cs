using System.Buffers;
using System.Text.Json;
using Consul.Fast.Daemon.Outbound;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Checks;

/// <summary>
/// Runs a command inside a container through the Docker engine. The exit code determines the status, as for script checks.
/// </summary>
internal sealed class DockerCheck(CheckEnvironment environment, CheckType type)
    : PeriodicCheck(environment, type with { TimeoutNs = 0 }, NoTimeout)
{
    /// <summary>The Docker engine's responses to exec requests are small.</summary>
    private const int ResponseBytesMax = 64 * 1024;

    /// <summary>
    /// Consul applies no timeout to Docker checks, regardless of the configuration. This is the longest practical timer duration.
    /// </summary>
    private static readonly TimeSpan NoTimeout = TimeSpan.FromDays(1);

    private readonly string _container = type.DockerContainerId;

    protected override async Task ProbeAsync(Deadline deadline)
    {
        try
        {
            string execution = await CreateAsync(deadline).ConfigureAwait(false);
            var output = new TailBuffer(OutputMaxSize);
            await StartAsync(execution, output, deadline).ConfigureAwait(false);
            string status = await ExitCodeAsync(execution, deadline).ConfigureAwait(false) switch
            {
                0 => CheckStatus.Passing,
                1 => CheckStatus.Warning,
                _ => CheckStatus.Critical,
            };
            Publish(status, output.ToCapturedText());
        }
        catch (Exception ex) when (ex is IOException or OperationCanceledException)
        {
            if (!Stopped) Environment.Logger.CheckFailedToStart(Type.CheckId, ex.Message);
            Publish(CheckStatus.Critical, ex.Message);
        }
    }

    private async Task<string> CreateAsync(Deadline deadline)
    {
        byte[] body = Json(Type.ScriptArgs!, static (writer, args) =>
        {
            writer.WriteBoolean("AttachStdin", false);
            writer.WriteBoolean("AttachStdout", true);
            writer.WriteBoolean("AttachStderr", true);
            // Don't allocate a TTY, which would change the command's output.
            writer.WriteBoolean("Tty", false);
            writer.WriteStartArray("Cmd");
            foreach (string arg in args) writer.WriteStringValue(arg);
            writer.WriteEndArray();
        });
        const string Failed = "create exec failed";
        (int code, string response) = await CallAsync(
            $"{Failed} for container {_container}", "POST", $"/containers/{Uri.EscapeDataString(_container)}/exec", body, deadline)
            .ConfigureAwait(false);
        return code switch
        {
            201 => Property(response, "Id") is { ValueKind: JsonValueKind.String } id
                ? id.GetString()! : throw new IOException($"create exec response for container {_container} cannot be parsed: {response}"),
            404 => throw new IOException($"{Failed} for unknown container {_container}"),
            409 => throw new IOException($"{Failed} since container {_container} is paused or stopped"),
            _ => throw new IOException($"{Failed} for container {_container} with status {code}: {response}"),
        };
    }

    private async Task StartAsync(string execution, TailBuffer output, Deadline deadline)
    {
        byte[] body = Json(0, static (writer, _) =>
        {
            writer.WriteBoolean("Detach", false);
            // Return the raw output instead of multiplexed frames.
            writer.WriteBoolean("Tty", true);
        });
        const string Failed = "start exec failed";
        int code = await CallAsync(
            $"{Failed} for container {_container}", "POST", $"/exec/{execution}/start", body, output, deadline).ConfigureAwait(false);
        if (code == 200) return;
        throw new IOException(code switch
        {
            404 => $"{Failed} for container {_container}: invalid exec id {execution}",
            409 => $"{Failed} since container {_container} is paused or stopped",
            _ => $"{Failed} for container {_container} with status {code}: body: {output}",
        });
    }

    private async Task<int> ExitCodeAsync(string execution, Deadline deadline)
    {
        const string Failed = "inspect exec failed";
        (int code, string response) = await CallAsync(
            $"{Failed} for container {_container}", "GET", $"/exec/{execution}/json", null, deadline).ConfigureAwait(false);
        if (code == 404) throw new IOException($"{Failed} for container {_container}: invalid exec id {execution}");
        if (code != 200) throw new IOException($"{Failed} for container {_container} with status {code}: {response}");
        // An engine that has no exit code yet returns null. A null or missing exit code counts as success.
        if (Property(response, "ExitCode") is not { ValueKind: not JsonValueKind.Null } exit) return 0;
        return exit.ValueKind == JsonValueKind.Number && exit.TryGetInt32(out int number)
            ? number : throw new IOException($"inspect exec response for container {_container} cannot be parsed: {response}");
    }

    private async Task<(int Code, string Response)> CallAsync(string failed, string method, string path, byte[]? body, Deadline deadline)
    {
        var response = new TailBuffer(ResponseBytesMax);
        int code = await CallAsync(failed, method, path, body, response, deadline).ConfigureAwait(false);
        return (code, response.ToString());
    }

    private async Task<int> CallAsync(string failed, string method, string path, byte[]? body, TailBuffer output, Deadline deadline)
    {
        try
        {
            return await Environment.Docker.CallAsync(method, path, body, output, deadline).ConfigureAwait(false);
        }
        catch (IOException ex)
        {
            throw new IOException($"{failed}: {ex.Message}", ex);
        }
    }

    /// <summary>Returns a property of a JSON response, or null if the response is not a JSON object or lacks the property.</summary>
    private static JsonElement? Property(string response, string name)
    {
        try
        {
            using JsonDocument document = JsonDocument.Parse(response);
            JsonElement root = document.RootElement;
            return root.ValueKind == JsonValueKind.Object && root.TryGetProperty(name, out JsonElement value) ? value.Clone() : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static byte[] Json<T>(T value, Action<Utf8JsonWriter, T> members)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using var writer = new Utf8JsonWriter(buffer);
        writer.WriteStartObject();
        members(writer, value);
        writer.WriteEndObject();
        writer.Flush();
        return buffer.WrittenSpan.ToArray();
    }
}
