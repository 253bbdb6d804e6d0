using System.Runtime.InteropServices;
using System.Text.Json;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>Reports general host information: OS, kernel and uptime.</summary>
internal static class HostPlatform
{
    public static Action<Utf8JsonWriter> Read()
    {
        IHostInfo host = CurrentPlatform.Host;
        (SystemInfo system, long uptime, string id) = (host.ReadSystem(), host.ReadUptime(), host.ReadHostId() ?? "");
        return writer => Write(writer, system, uptime, id);
    }

    private static void Write(Utf8JsonWriter writer, SystemInfo system, long uptime, string id)
    {
        writer.WriteStartObject();
        writer.WriteString("hostname", system.HostName);
        writer.WriteNumber("uptime", uptime);
        writer.WriteNumber("bootTime", system.BootTime);
        writer.WriteNumber("procs", system.Processes);
        writer.WriteString("os", CurrentPlatform.SystemName);
        writer.WriteString("platform", system.Distribution);
        writer.WriteString("platformFamily", system.Family);
        writer.WriteString("platformVersion", system.Version);
        writer.WriteString("kernelVersion", system.KernelVersion);
        writer.WriteString("kernelArch", GetArchitecture(RuntimeInformation.OSArchitecture));
        writer.WriteString("virtualizationSystem", "");
        writer.WriteString("virtualizationRole", system.IsGuest ? "guest" : "");
        writer.WriteString("hostId", id);
        writer.WriteEndObject();
    }

    private static string GetArchitecture(Architecture architecture) => architecture switch
    {
        Architecture.X64 => "x86_64",
        Architecture.Arm64 => "aarch64",
        _ => architecture.ToString().ToLowerInvariant(),
    };
}
