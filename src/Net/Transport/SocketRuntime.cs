using System.Globalization;

namespace Consul.Fast.Net.Transport;

/// <summary>Configures .NET's socket engine, which reads its settings from the environment.</summary>
public static class SocketRuntime
{
    /// <summary>Beyond this many threads, more sockets are not served faster, and containers limit the number of threads.</summary>
    public const int MaxPollingThreads = 8;

    private static string[] s_added = [];

    /// <summary>
    /// Makes socket operations complete inline on a bounded number of polling threads, unless the operator has set these variables. Must be
    /// called before the process creates its first socket, because the runtime reads them once.
    /// </summary>
    public static void Configure()
    {
        Add("DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS", 1);
        Add("DOTNET_SYSTEM_NET_SOCKETS_THREAD_COUNT", Math.Min(Environment.ProcessorCount, MaxPollingThreads));
    }

    /// <summary>Returns whether <see cref="Configure"/> set a variable. Child processes must not inherit it.</summary>
    public static bool IsInternal(string variable) => s_added.Contains(variable);

    private static void Add(string variable, int value)
    {
        if (Environment.GetEnvironmentVariable(variable) is not null) return;
        Environment.SetEnvironmentVariable(variable, value.ToString(CultureInfo.InvariantCulture));
        s_added = [.. s_added, variable];
    }
}
