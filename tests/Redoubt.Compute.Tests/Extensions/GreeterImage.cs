using Redoubt.Control.Postgres;
using Redoubt.Control.Resources;
using Redoubt.Local.Toolchain;

namespace Redoubt.Compute.Tests.Extensions;

/// <summary>A folder in the layout of an extension image. Its extension needs a system library that only this folder has.</summary>
internal static class GreeterImage
{
    private const string Source = """
        #include "postgres.h"
        #include "fmgr.h"
        #include "miscadmin.h"
        #include "utils/builtins.h"
        PG_MODULE_MAGIC;
        extern int answer(void);
        static bool is_preloaded;
        void _PG_init(void) { is_preloaded = process_shared_preload_libraries_in_progress; }
        PG_FUNCTION_INFO_V1(greet);
        Datum greet(PG_FUNCTION_ARGS)
        {
            PG_RETURN_TEXT_P(cstring_to_text(psprintf("%d %s", answer(), is_preloaded ? "preloaded" : "loaded")));
        }
        """;

    public static ExtensionImageSpec Spec { get; } = new()
    {
        Name = "greeter",
        Image = new() { Reference = "greeter:1" },
        LdLibraryPath = ["/system"],
    };

    /// <summary>Builds it for a major version.</summary>
    /// <param name="folder">Stands for <see cref="ExtensionImages.Folder"/>.</param>
    public static async Task BuildAsync(string folder, int major)
    {
        string root = Path.Combine(folder, Spec.Name);
        Write("share/extension/greeter.control", "default_version = '1'\nmodule_pathname = '$libdir/greeter'\n");
        Write("share/extension/greeter--1.sql", "CREATE FUNCTION greet() RETURNS text LANGUAGE c AS 'MODULE_PATHNAME';");
        Write("system/answer.c", "int answer(void) { return 42; }");
        Write("lib/greeter.c", Source);

        // conda-forge builds against a glibc that still had this header.
        Write("xlocale.h", "");
        const string Script = """
            cc -shared -fPIC -o system/libanswer.so system/answer.c &&
            cc -shared -fPIC -I "$("$0/pg_config" --includedir-server)" -idirafter . -o lib/greeter.so lib/greeter.c -Lsystem -lanswer &&
            chmod -R a+rX ..
            """;
        var built = await Tool.RunAsync("sh", ["-c", Script, await PostgresBinaries.EnsureAsync(major)], root);
        Assert.True(built.ExitCode == 0, built.Error);

        void Write(string path, string text)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(root, path))!);
            File.WriteAllText(Path.Combine(root, path), text);
        }
    }
}
