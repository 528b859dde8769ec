-- Members who shop
SELECT arm, count(DISTINCT email) AS members
FROM brand.contact JOIN retail.purchase USING (email)
GROUP BY 1 ORDER BY 1
