using System.Text.Json;
using Consul.Fast.Interop.Tests.Programs;

namespace Consul.Fast.Interop.Tests.Proxyless;

/// <summary>A process with a real gRPC client library, which gets its configuration from the client agent of a cluster.</summary>
internal sealed class GrpcClient(SecuredCluster cluster, IsolatedApi control)
{
    public const string Node = "grpc-js";
    public const string Python = "grpcio";
    public const string Go = "grpcurl";
    public const string Unavailable = "UNAVAILABLE";

    /// <summary>Names a Python interpreter that has grpcio.</summary>
    private const string Variable = "CONSUL_FAST_PEER_GRPCIO";

    private const string GrpcurlVariable = "CONSUL_FAST_PEER_GRPCURL";

    public static string Grpcurl => Environment.GetEnvironmentVariable(GrpcurlVariable) ?? "";

    private static string Interpreter => Environment.GetEnvironmentVariable(Variable) ?? "";

    public static bool IsOptional(string library) =>
        (library == Python && Interpreter.Length == 0) || (library == Go && Grpcurl.Length == 0);

    /// <summary>Returns the reason the library's tests cannot run, or null if they can. The backends always run on Node.js.</summary>
    public static string? Missing(string library) =>
        library == Python && !File.Exists(Interpreter) ? $"{Variable} does not name a Python with grpcio"
        : library == Go && !File.Exists(Grpcurl) ? $"{GrpcurlVariable} does not name a grpcurl binary"
        : NodePackages.Missing ?? (Environment.IsPrivilegedProcess ? null : $"{library} runs in a network namespace, which requires root");

    /// <summary>Returns the arguments for <c>env</c> that run the client.</summary>
    public static string[] Command(string library) =>
        library == Node ? NodeCommand("grpc_client.js") : [Interpreter, Path.Combine(AppContext.BaseDirectory, "Python", "grpc_client.py")];

    public static string[] NodeCommand(string script) => [$"NODE_PATH={NodePackages.Folder}", "node", NodePackages.Script(script)];

    /// <summary>Returns the name of the backend that served each call. The first failure ends the list with its status and text.</summary>
    public async Task<string[]> CallAsync(string target, int count, string method = "Get", string user = "")
    {
        JsonElement results = await control.ReadAsync($"/?target={target}&method={method}&count={count}&user={user}");
        return [.. results.EnumerateArray().Select(static result => result.GetString()!)];
    }

    /// <summary>Waits until consecutive calls reach exactly the given backends, or fail with the given status.</summary>
    public Task WaitForAsync(string target, string expected, string method = "Get", string user = "") => cluster.WaitAsync(
        async () =>
        {
            string[] results = await CallAsync(target, 20, method, user);
            string reached = string.Join(' ', results.Distinct().Order(StringComparer.Ordinal));
            return reached.StartsWith($"{expected}:", StringComparison.Ordinal) ? expected : reached;
        },
        expected,
        $"calls to {target}");

    /// <summary>Waits until a call fails with an error that contains the text.</summary>
    public Task WaitForErrorAsync(string target, string text) => cluster.WaitAsync(
        async () => (await CallAsync(target, 1))[0] is var result && result.Contains(text, StringComparison.Ordinal) ? text : result,
        text,
        $"an error from {target}");

    /// <summary>Waits until a backend serves clearly more than half of the calls, but not all of them.</summary>
    public Task WaitForMostlyAsync(string target, string major, string minor) => cluster.WaitAsync(
        async () =>
        {
            string[] results = await CallAsync(target, 200);
            int majors = results.Count(result => result == major), minors = results.Count(result => result == minor);
            return majors >= 150 && minors > 0 && majors + minors == 200 ? "" : $"{major}: {majors}, {minor}: {minors}, {results[^1]}";
        },
        "",
        $"the distribution of calls to {target}");
}
