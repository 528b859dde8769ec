-- Members who shop, and their spend
SELECT arm, count(DISTINCT email) AS members, sum(spend) AS cents
FROM brand.contact JOIN retail.purchase USING (email)
GROUP BY 1 ORDER BY 1
