-- Each retailer's shoppers who are like the chosen ones, by the model of lookalike.sql
SELECT subject FROM (
  SELECT subject, count(*) AS lines, count(*) FILTER (WHERE category = 'COFFEE') AS coffees
  FROM retail.purchase GROUP BY subject
) shopper
WHERE score(chosen) > 0.5;
