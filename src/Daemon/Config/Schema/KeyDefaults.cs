using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Config.Schema;

/// <summary>
/// Typed access to <see cref="ConfigKey.Default"/>, the default for a client agent outside dev mode. Property initializers use it, so
/// that a configuration section created with <c>new</c> has the same defaults as a loaded one. Each call looks up the key and allocates.
/// </summary>
internal static class KeyDefaults
{
    public static string Text(string path) => Get<string>(path);

    public static bool Flag(string path) => Get<bool>(path);

    public static int Int(string path) => Get<int>(path);

    public static double Float(string path) => Get<double>(path);

    public static TimeSpan Duration(string path) => GoDuration.TryParse(Text(path), out long nanoseconds, out string error)
        ? GoDuration.ToTimeSpan(nanoseconds) : throw new InvalidOperationException($"the default of {path} is invalid: {error}");

    private static T Get<T>(string path) => SchemaNode.Root.KeyAt(path).Default is T value
        ? value : throw new InvalidOperationException($"{path} has no default of type {typeof(T).Name}");
}
