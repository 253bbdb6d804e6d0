using System.Diagnostics;
using System.Net.NetworkInformation;
using dnlib.DotNet;
using dnlib.DotNet.Emit;

namespace Consul.Fast.Fuzz.Instrumentation;

/// <summary>
/// Keeps fuzzed checks, joins and providers from reaching anything. The copies of the product can neither connect, resolve names nor start
/// programs, and they run in a network namespace that has only loopback.
/// </summary>
internal static class Sandbox
{
    private const string Marker = "sandboxed";

    /// <summary>Inserts a call to one of the <see cref="Guards"/> before each call that would leave the process.</summary>
    public static void AddGuards(ModuleDef module)
    {
        foreach (MethodDef method in ProgramCopy.GetMethods(module))
        {
            IList<Instruction> code = method.Body.Instructions;
            for (int i = 0; i < code.Count; i++)
            {
                if (code[i] is not { OpCode.Code: Code.Call or Code.Callvirt, Operand: IMethod called }) continue;
                if (SelectGuard(called) is not { } guard) continue;
                method.Body.SimplifyBranches();
                // The guard takes the place of the call, which may be the target of a branch.
                code.Insert(i + 1, new Instruction(code[i].OpCode, called));
                (code[i].OpCode, code[i].Operand) = (OpCodes.Call, module.Import(typeof(Guards).GetMethod(guard)));
                i++;
            }
        }
    }

    /// <summary>Records that all assemblies in a folder have their guards.</summary>
    public static void Mark(string folder) => File.WriteAllText(Path.Combine(folder, Marker), "");

    /// <summary>Starts a copy of this program in a new network namespace, with redirected input and error output.</summary>
    /// <param name="temporary">The folder for the temporary files of the process.</param>
    public static Process Start(string copy, string temporary, IEnumerable<string> arguments)
    {
        string[] namespaces = Environment.IsPrivilegedProcess ? ["--net"] : ["--net", "--map-root-user"];
        string program = Path.Combine(copy, Path.GetFileName(typeof(Sandbox).Assembly.Location));
        string[] command = [.. namespaces, "sh", "-c", "ip link set lo up && exec dotnet \"$@\"", "sh", program, .. arguments];
        var start = new ProcessStartInfo("unshare", command) { RedirectStandardInput = true, RedirectStandardError = true };
        start.Environment["TMPDIR"] = temporary;
        return Process.Start(start)!;
    }

    /// <summary>Throws unless this process is sandboxed, and ends the process when its parent has ended.</summary>
    public static void Enter()
    {
        if (!File.Exists(Path.Combine(AppContext.BaseDirectory, Marker)))
            throw new InvalidOperationException("inputs run only on a guarded copy of the program");
        NetworkInterface[] interfaces = NetworkInterface.GetAllNetworkInterfaces();
        if (interfaces.Any(static each => each is { Name: not "lo", OperationalStatus: OperationalStatus.Up }))
            throw new InvalidOperationException("inputs run only in a network namespace that has nothing but loopback");
        new Thread(static () =>
        {
            Console.In.ReadToEnd();
            Environment.Exit(1);
        })
        { IsBackground = true }.Start();
    }

    private static string? SelectGuard(IMethod called) => (called.DeclaringType?.Name.String, called.Name.String) switch
    {
        ("Socket" or "TcpClient" or "UdpClient", "Connect" or "ConnectAsync") => nameof(Guards.DenyConnect),
        ("Dns", not "GetHostName") => nameof(Guards.DenyLookup),
        ("HttpClient" or "HttpMessageInvoker", var name) when name == "Send" || name.EndsWith("Async", StringComparison.Ordinal) =>
            nameof(Guards.DenyHttp),
        ("Process", "Start") => nameof(Guards.DenyExecution),
        _ when called is MethodDef { ImplMap.Name.String: "posix_spawnp" or "execvp" } => nameof(Guards.DenyExecution),
        _ => null,
    };
}
