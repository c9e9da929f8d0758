using System.Text;
using Redoubt.Compute.Configuration;
using Redoubt.Compute.Postgres;
using Redoubt.Postgres;
using Redoubt.Processes;

namespace Redoubt.Compute.Physical;

/// <summary>Asks the cluster's programs what they support, in a throwaway database. The answers stay true while the agent runs.</summary>
internal sealed class ScratchDatabase(ComputeOptions options, OsAccount account)
{
    private const string Ask = """
        CREATE FUNCTION pg_temp.ask(query text) RETURNS text LANGUAGE plpgsql SET exit_on_error = off AS $$ DECLARE answer text; BEGIN
        EXECUTE convert_from(decode(query, 'hex'), 'UTF8') INTO answer; RETURN encode(convert_to(answer, 'UTF8'), 'hex');
        EXCEPTION WHEN OTHERS THEN RETURN NULL; END $$
        """;

    private readonly Dictionary<string, string?> _answers = [];

    /// <summary>The value of each query's last statement; null for an error.</summary>
    /// <exception cref="PostgresException">The programs do not run.</exception>
    public async Task<IReadOnlyList<string?>> AskAsync(IReadOnlyList<string> queries, CancellationToken cancellation)
    {
        if (queries.Except(_answers.Keys).ToList() is [_, ..] open)
        {
            string data = await new InitDb(options with { AppUser = null, AppDatabase = null }, account).RunAsync(cancellation);
            try
            {
                string file = Path.Combine(data, "answers");
                string encoded = string.Join(',', open.Select(query => Convert.ToHexString(Encoding.UTF8.GetBytes(query))));
                var paths = options.Extensions.SearchPaths(new Dictionary<string, string>());
                string sql = string.Concat(paths.Select(path => Sql.Command($"SET {path.Name} = {Quote.Escaped(path.Value)}")))
                    + Sql.Command(Ask)
                    + Sql.Command($"COPY (SELECT pg_temp.ask(q) FROM unnest('{{{encoded}}}'::text[]) q) TO {Quote.Escaped(file)}");
                await new SingleUser(new ServerProgram(options, account))
                    .RunAsync(data, ["postgres"], sql, new Dictionary<string, string>(), cancellation);
                foreach (var (query, line) in open.Zip(await File.ReadAllLinesAsync(file, cancellation)))
                {
                    _answers[query] = line == @"\N" ? null : Encoding.UTF8.GetString(Convert.FromHexString(line));
                }
            }
            finally
            {
                Directory.Delete(Path.GetDirectoryName(data)!, recursive: true);
            }
        }

        return [.. queries.Select(query => _answers[query])];
    }
}
